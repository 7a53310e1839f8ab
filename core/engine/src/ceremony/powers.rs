//! The powers of tau that the participants of a ceremony pass on.

use super::certificate::{equal, key};
use super::record::Record;
use crate::domain::powers;
use crate::encoding::{
    G2_BYTES, big_endian, from_big_endian, g2_from_bytes, g2_of_any_order, g2_to_bytes,
    solves_curve,
};
use crate::error::{Error, Result, argument, rejected};
use crate::key::{Shapes, VerificationKey};
use crate::srs::trapdoor::random_stream;
use crate::srs::{Srs, monomials_needed, unusable};
use crate::store::write_atomically;
use crate::task::Task;
use ark_bn254::{G2Affine, G2Projective};
use ark_ec::short_weierstrass::Affine;
use ark_ec::{AffineRepr, CurveGroup, VariableBaseMSM};
use ark_ff::{AdditiveGroup, Field};
use rayon::prelude::*;
use sha2::{Digest, Sha256};
use std::path::Path;
use zeroize::Zeroizing;
use zkp_kernels::affine::{BATCH, Group, Multiplier, multiply};
use zkp_kernels::{Fr, G1Affine, Prepared, Scalars, msm};

const MAGIC: &[u8; 16] = b"zkp-grid-pow/1\0\0";
const G1_BYTES: usize = 64;

/// The powers of `tau` that a setup's grids need, and the record of contributions.
pub struct Powers {
    shapes: Shapes,
    record: Record,
    /// `[tau^k]1`, `k < A B` for the greatest depth `A`.
    g1: Vec<G1Affine>,
    tau: G2Affine,
    /// `[tau^(4k)]2`, `k < A B / 4`.
    g2: Vec<G2Affine>,
}

impl Powers {
    /// Starts a ceremony at `tau = 1`.
    ///
    /// # Errors
    /// [`Error::Argument`] for grids that are too small for a setup of their own.
    pub fn begin(lanes: usize, depths: &[usize]) -> Result<Self> {
        let shapes = shapes(lanes, depths)?;
        let count = shapes.deepest() * lanes;
        Ok(Powers {
            shapes,
            record: Record::new(G1Affine::generator()),
            g1: vec![G1Affine::generator(); count],
            tau: G2Affine::generator(),
            g2: vec![G2Affine::generator(); count / 4],
        })
    }

    /// Starts from the powers of an external ceremony.
    pub(super) fn from_elsewhere(
        shapes: Shapes,
        g1: Vec<G1Affine>,
        tau: G2Affine,
        g2: Vec<G2Affine>,
    ) -> Self {
        Powers {
            shapes,
            record: Record::new(g1[1]),
            g1,
            tau,
            g2,
        }
    }

    /// The name and the id of each contribution, in order.
    pub fn contributions(&self) -> Vec<(String, [u8; 32])> {
        self.record.named()
    }

    /// The lanes and the depths of a setup of these powers.
    pub fn grids(&self) -> (usize, Vec<usize>) {
        self.shapes.grids()
    }

    /// Multiplies the secret by a fresh random factor, discards the factor, and returns the contribution's id.
    ///
    /// # Errors
    /// [`Error::Argument`] for an invalid name, [`Error::Setup`] if the system gives no randomness, and
    /// [`Error::Interrupted`], after which the powers are unusable.
    pub fn contribute(&mut self, name: &str, task: &Task) -> Result<[u8; 32]> {
        let mut random = random_stream(b"zkp-grid/1/contribution")?;
        let mut draw = || loop {
            let x = Zeroizing::new(random.scalar());
            if *x != Fr::ZERO && *x != Fr::ONE {
                return x;
            }
        };
        let (factor, nonce) = (draw(), draw());
        let id = self.record.add(name, &factor, &nonce)?;
        // An addition in G2 takes three times that of one in G1.
        task.expect(self.g1.len() as u64 + 3 * self.g2.len() as u64);
        multiply_by_powers(&mut self.g1, &factor, |count| task.step(count))?;
        let fourth = Zeroizing::new(factor.pow([4]));
        multiply_by_powers(&mut self.g2, &fourth, |count| task.step(3 * count))?;
        self.tau = (self.tau * *factor).into_affine();
        Ok(id)
    }

    /// Checks that these are the powers of one secret, and that each contributor knew their factor.
    ///
    /// A random linear combination of the powers, times the secret, must equal the same combination of the next
    /// powers (ePrint 2022/1592, section 3). Wrong powers pass with probability `2^-64`.
    ///
    /// # Errors
    /// [`Error::Rejected`] if they are not, [`Error::Setup`] if there is no randomness.
    pub fn check(&self) -> Result<()> {
        self.record.check()?;
        let generator = G1Affine::generator();
        let first = self.g1[0] == generator
            && self.g2[0] == G2Affine::generator()
            && self.g1[1] == self.record.point()
            && !self.g1[1].is_zero();
        let mut random = vec![0; 8 * self.g1.len()];
        getrandom::fill(&mut random).map_err(|e| Error::Setup(format!("no random bytes: {e}")))?;
        let weights = random
            .as_chunks::<8>()
            .0
            .iter()
            .map(|b| u64::from_le_bytes(*b));
        let weights: Vec<u64> = weights.collect();
        let one = Prepared::from(G2Affine::generator());
        let last = self.g1.len() - 1;
        let sum = |points: &[G1Affine]| msm(points, Scalars::U64(&weights[..last]));
        let g1 = equal(
            sum(&self.g1[1..]),
            &one,
            sum(&self.g1[..last]),
            &self.tau.into(),
        );
        let last = self.g2.len() - 1;
        let scalars: Vec<Fr> = weights[..last].iter().map(|w| Fr::from(*w)).collect();
        let sum = |points: &[G2Affine]| {
            Prepared::from(G2Projective::msm_unchecked(points, &scalars).into_affine())
        };
        let (low, high) = (sum(&self.g2[..last]), sum(&self.g2[1..]));
        let g2 = equal(self.g1[4].into_group(), &low, generator.into_group(), &high);
        if !(first && g1 && g2) {
            return rejected("the file does not hold the powers of one secret");
        }
        Ok(())
    }

    /// Whether `tau^(A B) = 1`. Then `tau^B` lies on the depth axis, so only one cell of a lane has a non-zero base.
    /// Nothing blinds that cell, and commitments would reveal it.
    fn is_root_of_unity(&self) -> bool {
        let last = self.g1[self.g1.len() - 1].into_group();
        let one = G2Affine::generator().into();
        equal(
            last,
            &self.tau.into(),
            G1Affine::generator().into_group(),
            &one,
        )
    }

    /// The verification key of a setup of these powers.
    fn key(&self) -> Result<VerificationKey> {
        key(self.shapes, &self.record, self.tau, &self.g1, &self.g2)
    }

    /// Installs the powers as a setup, in a subfolder named after its id, unless an intact copy is there.
    ///
    /// # Errors
    /// Those of [`Powers::check`], [`Error::Argument`] if the secret is 1, as before the first contribution, or
    /// another root of unity, [`Error::Setup`] if the folder cannot be written, [`Error::Interrupted`].
    pub fn install(&self, folder: &Path, task: &Task) -> Result<Srs> {
        if self.is_root_of_unity() {
            return argument(
                "nobody has contributed to the ceremony yet, or somebody chose its secret so that nothing is hidden",
            );
        }
        self.check()?;
        let key = self.key()?;
        let folder = folder.join(key.hex_id());
        if let Some(known) = Srs::installed(&folder).ok().filter(Srs::is_intact) {
            return Ok(known);
        }
        Srs::install(&folder, key, &self.g1, task)
    }

    /// Writes the powers to a file atomically.
    ///
    /// # Errors
    /// [`Error::Setup`] if that fails.
    pub fn write(&self, path: &Path) -> Result<()> {
        let record = self.record.to_bytes();
        let mut head = MAGIC.to_vec();
        for number in [self.shapes.lanes, self.shapes.sum_of_depths(), record.len()] {
            head.extend_from_slice(&(number as u32).to_be_bytes());
        }
        head.extend_from_slice(&record);
        head.extend_from_slice(&g2_to_bytes(&self.tau));
        let mut g1 = vec![0; G1_BYTES * self.g1.len()];
        let points = g1.par_chunks_exact_mut(G1_BYTES).zip(&self.g1);
        points.for_each(|(to, p)| {
            to[..32].copy_from_slice(&big_endian(&p.x));
            to[32..].copy_from_slice(&big_endian(&p.y));
        });
        let mut g2 = vec![0; G2_BYTES * self.g2.len()];
        let points = g2.par_chunks_exact_mut(G2_BYTES).zip(&self.g2);
        points.for_each(|(to, p)| to.copy_from_slice(&g2_to_bytes(p)));
        let mut hash = Sha256::new();
        [&head, &g1, &g2]
            .into_iter()
            .for_each(|part| hash.update(part));
        let parts: [&[u8]; 4] = [&head, &g1, &g2, &hash.finalize()];
        write_atomically(path, &parts, false).map_err(|e| unusable(path, e))
    }

    /// Reads what [`Powers::write`] wrote, and checks curve and subgroup membership. [`Powers::check`] does the other
    /// checks.
    ///
    /// # Errors
    /// [`Error::Setup`] if the file cannot be read, is damaged or is no such file.
    pub fn read(path: &Path) -> Result<Self> {
        let bytes = std::fs::read(path).map_err(|e| unusable(path, e))?;
        Self::parse(&bytes)
            .ok_or_else(|| unusable(path, "it is damaged, or it is no file of a ceremony"))
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let (content, hash) = bytes.split_last_chunk::<32>()?;
        if Sha256::digest(content)[..] != hash[..] {
            return None;
        }
        let (numbers, rest) = content.strip_prefix(MAGIC)?.split_first_chunk::<12>()?;
        let number =
            |i: usize| u32::from_be_bytes(std::array::from_fn(|k| numbers[4 * i + k])) as usize;
        let shapes = Shapes::of(number(0), number(1)).filter(|s| is_enough(*s))?;
        let (record, rest) = rest.split_at_checked(number(2))?;
        let (record, none) = Record::parse(record).ok()?;
        let (tau, rest) = rest.split_first_chunk::<G2_BYTES>()?;
        let count = shapes.deepest() * shapes.lanes;
        let (g1, g2) = rest.split_at_checked(count * G1_BYTES)?;
        if !none.is_empty() || g2.len() != count / 4 * G2_BYTES {
            return None;
        }
        let of_g1 = |bytes: &[u8; G1_BYTES]| {
            let (x, y) = bytes.split_first_chunk::<32>()?;
            let point =
                G1Affine::new_unchecked(from_big_endian(x)?, from_big_endian(y.try_into().ok()?)?);
            solves_curve(&point).then_some(point)
        };
        let g1 = g1.as_chunks().0.par_iter().map(of_g1);
        let g2 = g2.as_chunks().0.par_iter().map(g2_of_any_order);
        let g2 = g2.collect::<Option<Vec<_>>>()?;
        are_in_group(&g2).then_some(Powers {
            shapes,
            record,
            g1: g1.collect::<Option<_>>()?,
            tau: g2_from_bytes(tau)?,
            g2,
        })
    }
}

/// Batched subgroup check for points on the G2 curve, by random linear combinations.
///
/// The smallest prime factor of the cofactor is 10,069. So one combination with 16-bit weights misses a point outside
/// the subgroup with probability `2^-13`, and all of them with probability `2^-66`.
pub(super) fn are_in_group(points: &[G2Affine]) -> bool {
    (0..5).all(|_| {
        let mut random = vec![0; 2 * points.len()];
        let drawn = getrandom::fill(&mut random).is_ok();
        let weights = random.as_chunks::<2>().0.iter();
        let weights: Vec<_> = weights
            .map(|w| u64::from(u16::from_le_bytes(*w)).into())
            .collect();
        let sum = G2Projective::msm_bigint(points, &weights).into_affine();
        drawn && sum.is_in_correct_subgroup_assuming_on_curve()
    })
}

/// `points[k] *= x^k`, reporting progress.
fn multiply_by_powers<C: Group>(
    points: &mut [Affine<C>],
    x: &Fr,
    done: impl Fn(u64) -> Result<()> + Sync,
) -> Result<()> {
    let batches = points.par_chunks_mut(BATCH).enumerate();
    batches.try_for_each(|(i, points)| {
        let scalars = consecutive(x, i * BATCH, points.len());
        let multipliers = scalars.iter().map(Multiplier::new::<C>);
        let multipliers = Zeroizing::new(multipliers.collect::<Vec<_>>());
        multiply(points, |i| &multipliers[i]);
        done(points.len() as u64)
    })
}

/// `x^start, x^(start + 1), ..`
fn consecutive(x: &Fr, start: usize, count: usize) -> Zeroizing<Vec<Fr>> {
    let first = Zeroizing::new(x.pow([start as u64]));
    let mut all = Zeroizing::new(powers(*x, count));
    all.iter_mut().for_each(|power| *power *= *first);
    all
}

/// The grids of a setup that comes from a ceremony.
pub fn shapes(lanes: usize, depths: &[usize]) -> Result<Shapes> {
    let shapes = Shapes::new(lanes, depths).filter(|s| is_enough(*s));
    shapes.ok_or_else(|| Error::Argument("no set-up has such grids".into()))
}

/// Whether the largest grid has as many powers as proofs need.
fn is_enough(shapes: Shapes) -> bool {
    monomials_needed(shapes.deepest(), shapes.lanes) <= shapes.deepest() * shapes.lanes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ceremony::{Start, members};
    use crate::fixed_base::multiples;
    use ark_bn254::Fq2;
    use zkp_kernels::root_of_unity;

    const LANES: usize = 16;
    const DEPTHS: [usize; 2] = [4, 32];

    fn folder(name: &str) -> std::path::PathBuf {
        std::env::temp_dir().join(format!("zkp-engine-{name}-{}", std::process::id()))
    }

    fn ceremony(names: &[&str]) -> Powers {
        let mut powers = Powers::begin(LANES, &DEPTHS).unwrap();
        for name in names {
            powers.contribute(name, &Task::default()).unwrap();
        }
        powers
    }

    #[test]
    fn a_ceremony_goes_from_hand_to_hand_and_becomes_a_set_up() {
        let (folder, task) = (folder("ceremony"), Task::default());
        std::fs::create_dir_all(&folder).unwrap();
        let file = folder.join("powers");
        assert!(matches!(
            ceremony(&[]).install(&folder, &task),
            Err(Error::Argument(_))
        ));
        ceremony(&["Ada"]).write(&file).unwrap();
        let mut powers = Powers::read(&file).unwrap();
        powers.check().unwrap();
        let id = powers.contribute("Bo", &task).unwrap();
        let srs = powers.install(&folder, &task).unwrap();
        let known = members(srs.key()).unwrap().unwrap();
        assert_eq!(known.start, Start::Nothing);
        assert_eq!(known.contributions[0].0, "Ada");
        assert_eq!(known.contributions[1], ("Bo".to_owned(), id));
        // Whoever installs it gets the same key, and bases that add up to one.
        assert_eq!(
            powers.install(&folder.join("again"), &task).unwrap().id(),
            srs.id()
        );
        for depth in DEPTHS {
            let grid = srs.grid(depth, LANES, &task).unwrap();
            let all = [&grid.bases, &grid.blinding];
            let sum: zkp_kernels::G1Projective = all
                .into_iter()
                .flat_map(|b| (0..b.len()).map(|i| b.get(i)))
                .map(G1Affine::into_group)
                .sum();
            assert_eq!(sum.into_affine(), G1Affine::generator());
        }
        assert!(srs.grid(32, LANES + 1, &task).is_err());
        std::fs::remove_dir_all(&folder).unwrap();
    }

    fn in_g2(scalars: &[Fr]) -> Vec<G2Affine> {
        let products: Vec<G2Projective> =
            scalars.iter().map(|s| G2Affine::generator() * s).collect();
        G2Projective::normalize_batch(&products)
    }

    /// The powers of a publicly known number.
    fn known(tau: Fr) -> Powers {
        let mut powers = Powers::begin(LANES, &DEPTHS).unwrap();
        powers
            .record
            .add("Eve", &tau, &Zeroizing::new(Fr::from(2)))
            .unwrap();
        let count = powers.g1.len();
        powers.g1 = multiples(&consecutive(&tau, 0, count), &Task::default()).unwrap();
        powers.tau = (powers.tau * tau).into_affine();
        let fourth = consecutive(&tau.pow([4]), 0, count / 4);
        powers.g2 = in_g2(&fourth);
        powers
    }

    #[test]
    fn the_key_is_that_of_the_secret() {
        let tau = Fr::from(987_654_321u64);
        let powers = known(tau);
        powers.check().unwrap();
        let found = powers.key().unwrap();
        let direct =
            crate::ceremony::certificate::key_of_secret(powers.shapes, &powers.record, &tau);
        assert_eq!(found.bytes(), direct.unwrap().bytes());
        let mut scalars = vec![tau, tau.pow([LANES as u64])];
        scalars.extend(
            powers
                .shapes
                .all()
                .map(|shape| crate::domain::fold_at(shape, LANES, tau)),
        );
        assert_eq!(
            found.parts().0,
            VerificationKey::encode(powers.shapes, &in_g2(&scalars))
        );
    }

    #[test]
    fn a_key_with_another_point_is_refused() {
        let powers = known(Fr::from(11));
        let honest = powers.key().unwrap();
        assert!(members(&honest).is_ok());
        let (points, ceremony) = honest.parts();
        // Any of the points in place of any other one.
        let (head, points) = points.split_at(points.len() % G2_BYTES);
        let count = points.len() / G2_BYTES;
        for i in 0..count {
            let mut forged = points.to_vec();
            let other = (i + 1) % count;
            forged.copy_within(other * G2_BYTES..(other + 1) * G2_BYTES, i * G2_BYTES);
            let forged = VerificationKey::parse(&[head, &forged, ceremony].concat());
            assert!(forged.and_then(|key| members(&key)).is_err(), "point {i}");
        }
        for i in 0..ceremony.len() {
            let mut forged = ceremony.to_vec();
            forged[i] ^= 1;
            let forged = VerificationKey::parse(&[head, points, &forged].concat());
            assert!(forged.and_then(|key| members(&key)).is_err(), "byte {i}");
        }
        let none = VerificationKey::parse(&[head, points].concat()).unwrap();
        assert_eq!(members(&none).unwrap(), None);
    }

    #[test]
    fn powers_of_no_secret_are_refused() {
        let honest = || known(Fr::from(11));
        let change = |change: &dyn Fn(&mut Powers)| {
            let mut powers = honest();
            change(&mut powers);
            powers.check()
        };
        assert!(change(&|_| ()).is_ok());
        let other = (G2Affine::generator() * Fr::from(5)).into_affine();
        for i in [0, 1, 4, 100, 511] {
            assert!(
                change(&|p| p.g1[i] = (p.g1[i] + p.g1[2]).into_affine()).is_err(),
                "{i}"
            );
        }
        for i in [0, 1, 100, 127] {
            assert!(change(&|p| p.g2[i] = other).is_err(), "{i}");
        }
        assert!(change(&|p| p.tau = other).is_err());
        // All powers of another secret than that of the record.
        assert!(change(&|p| p.record = known(Fr::from(12)).record).is_err());
    }

    /// If the secret is a root of unity, at most one cell of a lane has a non-zero base, and commitments reveal it.
    #[test]
    fn secrets_that_hide_nothing_are_not_installed() {
        let folder = folder("roots");
        for order in [2, 8, 16, 64, LANES * 32] {
            let powers = known(root_of_unity(order));
            powers.check().unwrap();
            let refused = powers.install(&folder, &Task::default());
            assert!(matches!(refused, Err(Error::Argument(_))), "{order}");
        }
        assert!(!folder.exists());
    }

    #[test]
    fn a_damaged_set_up_is_installed_again() {
        let (folder, task) = (folder("again"), Task::default());
        // Fewer lanes than those of which multiples are kept.
        let mut powers = Powers::begin(16, &[64]).unwrap();
        powers.contribute("Ada", &task).unwrap();
        let bases = || {
            let srs = powers.install(&folder, &task).unwrap();
            srs.grid(64, 16, &task).map(|grid| grid.bases.get(975))
        };
        let before = bases().unwrap();
        let set_up = std::fs::read_dir(&folder).unwrap().next().unwrap().unwrap();
        for name in ["grid-64-0.bin", "powers"] {
            std::fs::write(set_up.path().join(name), "damage").unwrap();
        }
        assert!(
            Srs::installed(&set_up.path())
                .unwrap()
                .grid(64, 16, &task)
                .is_err()
        );
        assert_eq!(bases().unwrap(), before);
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn points_of_another_order_are_found() {
        // A point of the curve that is in the group only after the cofactor has gone.
        let other = (0..50u64)
            .filter_map(|x| G2Affine::get_point_from_x_unchecked(Fq2::from(x), true))
            .find(|p| !p.is_in_correct_subgroup_assuming_on_curve())
            .unwrap();
        let mut points = known(Fr::from(3)).g2;
        assert!(are_in_group(&points));
        points[77] = (points[77] + other).into_affine();
        assert!(!are_in_group(&points));
    }

    #[test]
    fn a_file_with_the_identity_is_refused() {
        let path = folder("identity");
        let mut powers = known(Fr::from(3));
        powers.g1[5] = G1Affine::identity();
        powers.write(&path).unwrap();
        assert!(Powers::read(&path).is_err());
        std::fs::remove_file(&path).unwrap();
    }

    #[test]
    fn damaged_files_are_refused() {
        let folder = folder("powers");
        std::fs::create_dir_all(&folder).unwrap();
        let path = folder.join("file");
        known(Fr::from(3)).write(&path).unwrap();
        let bytes = std::fs::read(&path).unwrap();
        assert!(Powers::parse(&bytes).is_some());
        for i in (0..bytes.len()).step_by(997) {
            assert!(Powers::parse(&bytes[..i]).is_none());
            let mut damaged = bytes.clone();
            damaged[i] ^= 1;
            assert!(Powers::parse(&damaged).is_none());
            // With a checksum that fits, a point that is none is found.
            let end = damaged.len() - 32;
            let checksum = Sha256::digest(&damaged[..end]);
            damaged[end..].copy_from_slice(&checksum);
            let refused = Powers::parse(&damaged).is_none_or(|powers| powers.check().is_err());
            assert!(refused || i >= end, "byte {i}");
        }
        std::fs::remove_dir_all(&folder).unwrap();
    }
}
