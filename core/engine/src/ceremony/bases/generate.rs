//! Makes a setup with one contributor, who knows the secret and so needs neither its powers nor an FFT.

use super::{SetupBases, check_lanes, point_count};
use crate::ceremony::certificate::key_of_secret;
use crate::ceremony::powers::shapes;
use crate::ceremony::record::Record;
use crate::domain::{BLINDING, Domain, powers};
use crate::error::Result;
use crate::fixed_base::multiples;
use crate::key::Shapes;
use crate::srs::{Kind, trapdoor};
use crate::task::Task;
use ark_ec::AffineRepr;
use ark_ff::Field;
use zeroize::Zeroizing;
use zkp_kernels::{Fr, G1Affine};

impl SetupBases {
    /// Draws a secret, computes its bases with `held` lanes of the deepest grid, and wipes the secret.
    ///
    /// # Errors
    /// [`crate::Error::Argument`] for invalid grids or an invalid name, [`crate::Error::Setup`] if the system gives no
    /// randomness, [`crate::Error::Interrupted`].
    pub fn generate(
        lanes: usize,
        depths: &[usize],
        held: usize,
        name: &str,
        task: &Task,
    ) -> Result<Self> {
        let shapes = shapes(lanes, depths)?;
        check_lanes(shapes, held)?;
        let tau = Zeroizing::new(trapdoor::draw()?);
        let nonce = Zeroizing::new(trapdoor::random_stream(b"zkp-grid/1/contribution")?.scalar());
        let mut record = Record::new(G1Affine::generator());
        record.add(name, &tau, &nonce)?;
        let along = Zeroizing::new(tau.pow([lanes as u64]));
        let scalars = logarithms(shapes, held, &tau, &along);
        task.expect(scalars.len() as u64);
        Ok(SetupBases {
            key: key_of_secret(shapes, &record, &tau)?,
            lanes: held,
            points: multiples(&scalars, task)?,
            is_served: false,
            is_own: true,
        })
    }
}

/// The discrete logarithms of all points, in the order of the file. `along` is `tau^B`.
pub(super) fn logarithms(shapes: Shapes, held: usize, tau: &Fr, along: &Fr) -> Zeroizing<Vec<Fr>> {
    // Allocate once: a vector that grows leaves copies behind.
    let mut scalars = Zeroizing::new(Vec::with_capacity(point_count(shapes, held)));
    let monomials = Zeroizing::new(powers(*tau, Kind::Monomials.lanes(shapes)));
    let across = lagrange(shapes.lanes, tau);
    for kind in Kind::all(shapes) {
        let (lanes, cells) = match kind {
            Kind::Monomials => (&monomials, Zeroizing::new(vec![Fr::ONE])),
            Kind::Blinds => (&monomials, Zeroizing::new(powers(*along, BLINDING))),
            Kind::Grid(depth) => (&across, lagrange(depth, along)),
        };
        for lane in &lanes[..kind.held(shapes, held)] {
            scalars.extend(cells.iter().map(|cell| *cell * lane));
        }
    }
    scalars
}

/// As [`Domain::lagrange`], whose batch inversion would leave functions of the secret in freed memory.
fn lagrange(size: usize, x: &Fr) -> Zeroizing<Vec<Fr>> {
    let domain = Domain::of(size);
    let factor = Zeroizing::new(domain.vanishing(*x) * domain.twiddles.len_inv);
    let value = |point: &Fr| match (*x - point).inverse() {
        Some(inverse) => *factor * point * inverse,
        None => Fr::ONE,
    };
    Zeroizing::new(domain.points.iter().map(value).collect())
}
