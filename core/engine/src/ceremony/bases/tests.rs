//! A sender who knows the secret tries bases that break one relation each.

use super::generate::logarithms;
use super::*;
use crate::ceremony::certificate::{certify_with_secret, key_logarithms};
use crate::ceremony::record::Record;
use crate::ceremony::{Powers, members};
use crate::domain::BLINDING;
use crate::fixed_base::multiples;
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::Field;
use std::ops::Range;
use zeroize::Zeroizing;
use zkp_kernels::{Fr, root_of_unity};

const LANES: usize = 8;
const HELD: usize = 4;
const DEPTHS: [usize; 2] = [8, 16];
const MONOMIALS: Range<usize> = 0..256;
const BLINDS: Range<usize> = 256..280;
const SHALLOW: Range<usize> = 280..344;
const DEEP: Range<usize> = 344..408;

/// Bases with a valid certificate, after a change to the logarithms of the key's points.
fn bases_with_key(tau: Fr, change: impl Fn(&mut [Fr])) -> SetupBases {
    let shapes = Shapes::new(LANES, &DEPTHS).unwrap();
    let mut record = Record::new(G1Affine::generator());
    let nonce = Zeroizing::new(Fr::from(2));
    record.add("Eve", &tau, &nonce).unwrap();
    let mut of_key = key_logarithms(shapes, &tau);
    change(&mut of_key);
    let key = certify_with_secret(shapes, &record, &of_key).unwrap();
    assert!(members(&key).is_ok());
    let scalars = logarithms(shapes, HELD, &tau, &of_key[1]);
    assert_eq!(scalars.len(), DEEP.end);
    SetupBases {
        key,
        lanes: HELD,
        points: multiples(&scalars, &Task::default()).unwrap(),
        is_served: false,
        is_own: false,
    }
}

fn honest() -> SetupBases {
    bases_with_key(Fr::from(987_654_321), |_| ())
}

fn doubled(places: impl Iterator<Item = usize>) -> SetupBases {
    let mut bases = honest();
    for i in places {
        bases.points[i] = (bases.points[i] + bases.points[i]).into_affine();
    }
    bases
}

fn folder(name: &str) -> std::path::PathBuf {
    std::env::temp_dir().join(format!("zkp-engine-{name}-{}", std::process::id()))
}

#[track_caller]
fn assert_refused(bases: &SetupBases, reason: &str) {
    let folder = folder("refused-bases");
    match bases.install(&folder, &Task::default()) {
        Err(Error::Rejected(text)) => assert!(text.contains(reason), "{text}"),
        _ => panic!("not refused"),
    }
    assert!(!folder.exists());
}

#[test]
fn every_point_is_checked() {
    let mut bases = honest();
    bases.check(&Task::default()).unwrap();
    for i in 0..bases.points.len() {
        bases.points[i] = -bases.points[i];
        assert_refused(&bases, "do not belong");
        bases.points[i] = -bases.points[i];
    }
}

#[test]
fn points_that_are_scaled_together_are_refused() {
    assert_refused(&doubled(MONOMIALS), "monomials");
    assert_refused(&doubled(BLINDS), "blinding points");
    let last_blinds = BLINDS.skip(2).step_by(BLINDING);
    assert_refused(&doubled(last_blinds), "blinding points");
    assert_refused(&doubled(SHALLOW), "first lane");
    assert_refused(&doubled(DEEP), "first lane");
    assert_refused(&doubled(DEEP.skip(16).take(16)), "later lanes");
}

#[test]
fn changes_that_keep_the_sum_of_each_lane_are_refused() {
    let mut bases = honest();
    for lane in bases.points[SHALLOW].chunks_mut(8) {
        lane.swap(0, 1);
    }
    assert_refused(&bases, "first lane");
    let mut bases = honest();
    bases.points[DEEP].swap(16, 17);
    assert_refused(&bases, "later lanes");
}

#[test]
fn a_forged_certificate_does_not_help() {
    let with_wrong_point = |i: usize| bases_with_key(Fr::from(11), |key| key[i] += Fr::ONE);
    assert_refused(&with_wrong_point(1), "powers in the verification key");
    // The last one is for lanes that the file lacks, so no proof can use it.
    for fold in 2..5 {
        assert_refused(&with_wrong_point(fold), "folding points");
    }
    let mut bases = honest();
    bases.key = VerificationKey::parse(bases.key.parts().0).unwrap();
    assert_refused(&bases, "no contributor");
}

#[test]
fn roots_of_unity_are_refused() {
    for order in [2, LANES, 2 * LANES, 8 * LANES, 16 * LANES] {
        // The true folding points may be the identity, which has no encoding.
        let mut bases = bases_with_key(root_of_unity(order), |key| key[2..].fill(Fr::ONE));
        assert_refused(&bases, "identity");
        for point in bases.points.iter_mut().filter(|point| point.is_zero()) {
            *point = G1Affine::generator();
        }
        let lane = &bases.points[DEEP][..16];
        assert!(bases.check_first_lane(lane).is_err());
    }
}

#[test]
fn the_bases_of_a_ceremony_install_as_the_same_setup() {
    let folder = folder("bases");
    let task = Task::default();
    let mut powers = Powers::begin(16, &[8, 64]).unwrap();
    powers.contribute("Ada", &task).unwrap();
    powers.contribute("Bo", &task).unwrap();
    let from_powers = powers.install(&folder, &task).unwrap();
    let sent = SetupBases::of(&from_powers, 16, &task).unwrap();
    let file = folder.join("file");
    sent.write(&file).unwrap();
    let received = SetupBases::read(&file, &task).unwrap();
    let from_bases = received.install(&folder.join("other"), &task).unwrap();
    assert!(from_bases.is_intact());
    let name = from_powers.key().hex_id();
    for entry in std::fs::read_dir(folder.join("other").join(&name)).unwrap() {
        let entry = entry.unwrap();
        let original = folder.join(&name).join(entry.file_name());
        assert!(std::fs::read(entry.path()).unwrap() == std::fs::read(original).unwrap());
    }
    std::fs::remove_dir_all(&folder).unwrap();
}
