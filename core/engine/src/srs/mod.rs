//! The prover's part of the trusted setup (SRS; specification: argument, section 2).

mod install;
mod kind;
mod lagrange;
mod lanes;
mod packed;
pub(crate) mod trapdoor;

pub(crate) use kind::Kind;

use crate::domain::{BLINDING, LANES, MAX_DEPTH, powers};
use crate::error::{Error, Result, argument};
use crate::fixed_base::multiples;
use crate::key::{Shapes, VerificationKey};
use crate::store::{Part, read_points, write_atomically, write_points};
use crate::task::Task;
use ark_ff::PrimeField;
use std::collections::HashMap;
use std::fs::File;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use zeroize::{Zeroize, Zeroizing};
use zkp_kernels::{Bases, Fr, G1Affine, G1Projective, Scalars, msm_bases};

/// Depths of tables, and so of the grids of a setup.
pub const DEPTHS: [usize; 2] = [64, 1024];

/// The Lagrange basis `G_ij = [l_i(tau^B) L_j(tau)]1` of one depth, for as many lanes as have been needed so far.
pub struct Grid {
    pub depth: usize,
    /// The bases of the data cells in row order: `G_ij` is at `j D + i`.
    pub bases: Bases,
    /// The bases of the blinding cells, lane by lane.
    pub blinding: Bases,
}

impl Grid {
    /// `D`.
    pub fn data(&self) -> usize {
        self.depth - BLINDING
    }

    /// How many lanes have bases.
    pub fn lanes(&self) -> usize {
        self.bases.len() / self.data()
    }

    /// `sum values[i] G_i` over the blinding cells of the first lanes, lane by lane.
    pub fn commit_blinding(&self, values: &[Fr]) -> G1Projective {
        msm_bases(&self.blinding, 0..values.len(), Scalars::Field(values))
    }
}

/// Points of a setup, loaded when they are first needed. Shared by all threads.
pub struct Srs {
    key: VerificationKey,
    folder: PathBuf,
    /// The trapdoor of a development setup, from which missing points are generated.
    tau: Option<Fr>,
    /// The lanes that its grids consist of, if not all; see [`Srs::restricted`].
    only: Option<Vec<usize>>,
    bases: Mutex<HashMap<Kind, Arc<Bases>>>,
    grids: Mutex<HashMap<usize, Arc<Grid>>>,
}

impl Drop for Srs {
    fn drop(&mut self) {
        self.tau.zeroize();
    }
}

/// Window size of the precomputed multiples. It minimises the additions for a thousand terms.
const WINDOW: u32 = 11;
const WINDOWS: usize = (Fr::MODULUS_BIT_SIZE - 1).div_ceil(WINDOW) as usize;
/// The verification key in a setup's folder.
const KEY_FILE: &str = "vk";

/// The number of monomials that proofs need, which exceeds the degree of every univariate polynomial.
pub fn monomials_needed(depth: usize, lanes: usize) -> usize {
    16 * depth.max(lanes)
}

pub(crate) fn unusable(path: &Path, what: impl std::fmt::Display) -> Error {
    Error::Setup(format!(
        "the set-up file {} cannot be used: {what}",
        path.display()
    ))
}

fn missing(path: &Path) -> Error {
    unusable(path, "it is missing or damaged; install the set-up again")
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // What the guarded values hold is replaced whole, so a panic elsewhere leaves them valid.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Srs {
    /// The development setup of a folder, made there on first use. Whoever reads the folder can
    /// forge proofs: the trapdoor is kept so that larger grids belong to the same setup.
    ///
    /// # Errors
    /// [`Error::Setup`] if the folder cannot be used or its trapdoor is damaged.
    pub fn dev(folder: &Path) -> Result<Self> {
        Self::with_depths(folder, &DEPTHS)
    }

    /// As [`Srs::dev`], with grids of other depths.
    ///
    /// # Errors
    /// As [`Srs::dev`], and [`Error::Argument`] for depths that no grid has.
    pub fn with_depths(folder: &Path, depths: &[usize]) -> Result<Self> {
        let shapes = Shapes::new(LANES, depths);
        let shapes = shapes.ok_or_else(|| Error::Argument("no grid has such a depth".into()))?;
        let folder = folder.join("dev-srs");
        std::fs::create_dir_all(&folder).map_err(|e| unusable(&folder, e))?;
        let tau = {
            let _lock = lock(&folder)?;
            trapdoor::load_or_draw(&folder.join("trapdoor"))?
        };
        let bytes = trapdoor::key_of(tau, shapes);
        let path = folder.join(KEY_FILE);
        if std::fs::read(&path).ok().as_deref() != Some(&bytes) {
            write_atomically(&path, &[&bytes], false).map_err(|e| unusable(&path, e))?;
        }
        Ok(Self::new(
            VerificationKey::parse(&bytes)?,
            folder,
            Some(tau),
        ))
    }

    /// Opens a setup without a trapdoor, from the folder that [`Srs::install`] wrote.
    ///
    /// # Errors
    /// [`Error::Setup`] if there is none.
    pub fn installed(folder: &Path) -> Result<Self> {
        let path = folder.join(KEY_FILE);
        let bytes = std::fs::read(&path).map_err(|e| unusable(&path, e))?;
        let key = VerificationKey::parse(&bytes).map_err(|e| unusable(&path, e))?;
        Ok(Self::new(key, folder.to_owned(), None))
    }

    fn new(key: VerificationKey, folder: PathBuf, tau: Option<Fr>) -> Self {
        Srs {
            key,
            folder,
            tau,
            only: None,
            bases: Mutex::default(),
            grids: Mutex::default(),
        }
    }

    /// What a verifier needs.
    pub fn key(&self) -> &VerificationKey {
        &self.key
    }

    /// SHA-256 of the verification key.
    pub fn id(&self) -> &[u8; 32] {
        self.key.srs_id()
    }

    /// Loads or generates the points for committing to, and proving about, tables of this depth and lane count.
    ///
    /// # Errors
    /// As [`Srs::grid`].
    pub fn prepare(&self, depth: usize, lanes: usize, task: &Task) -> Result<()> {
        self.grid(depth, lanes, task)?;
        self.monomials(monomials_needed(depth, lanes.next_power_of_two()), task)?;
        self.blinds(lanes, task)?;
        Ok(())
    }

    /// The basis of a depth, for this many lanes at least.
    ///
    /// # Errors
    /// [`Error::Argument`] for a depth that the setup does not have, [`Error::Setup`] if the points cannot
    /// be written, [`Error::Interrupted`].
    pub fn grid(&self, depth: usize, lanes: usize, task: &Task) -> Result<Arc<Grid>> {
        self.check_grid(depth, lanes)?;
        let mut grids = locked(&self.grids);
        if let Some(grid) = grids.get(&depth).filter(|g| g.lanes() >= lanes) {
            return Ok(grid.clone());
        }
        let grid = apart(|| {
            if let Some(only) = &self.only {
                return self.restricted_grid(depth, only, lanes);
            }
            if depth == self.key.shapes.deepest() && lanes > self.held_lanes() {
                let rows = lanes * (depth - BLINDING) - 1;
                return argument(format!(
                    "this needs more bases than are installed; install the set-up again, \
                    or ask for an agreement from `zkp agree --rows {rows}`"
                ));
            }
            let kind = Kind::Grid(depth);
            let stored = kind
                .files(self.key.shapes, lanes)
                .last()
                .map_or(0, |file| file.end);
            let (mut data, mut blinding) = (Vec::with_capacity(stored * depth), Vec::new());
            for part in self.points(kind, lanes, task) {
                sort_cells(&part?, depth, &mut data, &mut blinding);
            }
            let (mut near, mut near_blinding) = (Vec::new(), Vec::new());
            let lanes = kind.near(self.key.shapes).max(1);
            for window in self.near(kind, task)?.chunks(depth * lanes) {
                sort_cells(window, depth, &mut near, &mut near_blinding);
            }
            Ok(Grid {
                depth,
                bases: Bases::new(&data).with_multiples(&near, WINDOW),
                blinding: Bases::new(&blinding).with_multiples(&near_blinding, WINDOW),
            })
        })?;
        let grid = Arc::new(grid);
        grids.insert(depth, grid.clone());
        Ok(grid)
    }

    fn check_grid(&self, depth: usize, lanes: usize) -> Result<()> {
        if !self.key.shapes.depths().any(|known| known == depth) {
            return argument(format!("the set-up has no grid of depth {depth}"));
        }
        if lanes > self.key.shapes.lanes {
            return argument("the set-up has too few lanes for a table of this length");
        }
        Ok(())
    }

    /// At least `count` monomials `[tau^k]1`.
    ///
    /// # Errors
    /// As [`Srs::grid`].
    pub fn monomials(&self, count: usize, task: &Task) -> Result<Arc<Bases>> {
        self.bases(Kind::Monomials, count, task)
    }

    /// The bases for blinding operands: `[tau^(B i + j)]1` at `3 j + i`, for `i < 3` and at least `lanes` lanes `j`.
    ///
    /// # Errors
    /// As [`Srs::grid`].
    pub fn blinds(&self, lanes: usize, task: &Task) -> Result<Arc<Bases>> {
        self.bases(Kind::Blinds, lanes, task)
    }

    /// The points of one kind, for this many lanes at least.
    fn bases(&self, kind: Kind, lanes: usize, task: &Task) -> Result<Arc<Bases>> {
        let mut all = locked(&self.bases);
        let enough = |bases: &&Arc<Bases>| bases.len() >= lanes * kind.points();
        if let Some(bases) = all.get(&kind).filter(enough) {
            return Ok(bases.clone());
        }
        let bases = apart(|| {
            let parts = self.points(kind, lanes, task).collect::<Result<Vec<_>>>()?;
            let near = self.near(kind, task)?;
            Ok(Bases::new(&parts.concat()).with_multiples(&near, WINDOW))
        })?;
        let bases = Arc::new(bases);
        all.insert(kind, bases.clone());
        Ok(bases)
    }

    /// The points of at least `lanes` lanes, file by file. All that must be generated are added to the progress total
    /// first.
    fn points<'a>(
        &'a self,
        kind: Kind,
        lanes: usize,
        task: &'a Task,
    ) -> impl Iterator<Item = Result<Vec<G1Affine>>> + 'a {
        let files = kind.files(self.key.shapes, lanes);
        let with_work = |lanes: Range<usize>| {
            let is_stored = self.part(kind, &lanes).0.exists();
            let work = if is_stored {
                0
            } else {
                self.work(kind, &lanes)
            };
            (lanes, work)
        };
        let files: Vec<_> = files.map(with_work).collect();
        task.expect(files.iter().map(|(_, work)| work).sum());
        let files = files.into_iter();
        files.map(move |(lanes, announced)| self.points_of_file(kind, &lanes, announced, task))
    }

    /// The points of the first lanes of a kind, lane by lane.
    pub(crate) fn by_lane(&self, kind: Kind, lanes: usize, task: &Task) -> Result<Vec<G1Affine>> {
        let mut points = Vec::with_capacity(lanes * kind.points());
        apart(|| {
            for part in self.points(kind, lanes, task) {
                points.extend(kind.by_lane(part?));
            }
            Ok(())
        })?;
        points.truncate(lanes * kind.points());
        Ok(points)
    }

    /// The progress units of computing the points of one file.
    fn work(&self, kind: Kind, lanes: &Range<usize>) -> u64 {
        match kind {
            _ if self.is_packed(kind, lanes) => 2 * (lanes.len() * kind.points()) as u64,
            Kind::Grid(depth) if self.tau.is_none() => lagrange::work(depth, lanes.len()),
            _ => (lanes.len() * kind.points()) as u64,
        }
    }

    /// The points of one file. If it is missing or damaged, they are unpacked, or computed from the trapdoor or the
    /// stored powers.
    fn points_of_file(
        &self,
        kind: Kind,
        lanes: &Range<usize>,
        announced: u64,
        task: &Task,
    ) -> Result<Vec<G1Affine>> {
        let part = self.part(kind, lanes);
        let is_packed = self.is_packed(kind, lanes);
        let points = self.file(&part, announced, is_packed, task, || {
            task.expect(self.work(kind, lanes).saturating_sub(announced));
            match (self.tau, kind) {
                (Some(tau), _) => {
                    multiples(&Zeroizing::new(kind.scalars(tau, lanes.clone())), task)
                }
                (None, Kind::Grid(depth)) if is_packed => self.unpack(depth, lanes, task),
                (None, Kind::Grid(depth)) => self.grid_from_powers(depth, lanes, task),
                (None, _) => Err(missing(&part.0)),
            }
        })?;
        if is_packed {
            // Another process may have deleted it, and one that stays only takes room.
            let _ = std::fs::remove_file(self.packed_path(kind, lanes));
        }
        Ok(points)
    }

    /// The file of some lanes.
    fn part(&self, kind: Kind, lanes: &Range<usize>) -> (PathBuf, Part) {
        let name = format!("{}-{}.bin", kind.name(), lanes.start);
        let part = Part {
            srs_id: *self.id(),
            kind: kind.number(),
            start: lanes.start,
            count: lanes.len() * kind.points(),
        };
        (self.folder.join(name), part)
    }

    /// The precomputed multiples of the first points of a kind: `2^(c w)` times each point, window by window.
    fn near(&self, kind: Kind, task: &Task) -> Result<Vec<G1Affine>> {
        let lanes = kind.near(self.key.shapes);
        if lanes == 0 {
            return Ok(Vec::new());
        }
        let part = self.near_part(kind);
        self.file(&part, 0, false, task, || {
            let tau = self.tau.ok_or_else(|| missing(&part.0))?;
            task.expect(part.1.count as u64);
            let points = Zeroizing::new(kind.scalars(tau, 0..lanes));
            let weights = powers(Fr::from(1u64 << WINDOW), WINDOWS);
            let row = |weight: Fr| points.iter().map(move |x| *x * weight);
            let scalars: Vec<Fr> = weights.into_iter().flat_map(row).collect();
            multiples(&Zeroizing::new(scalars), task)
        })
    }

    /// The file of [`Srs::near`].
    fn near_part(&self, kind: Kind) -> (PathBuf, Part) {
        let part = Part {
            srs_id: *self.id(),
            kind: kind.number() + 2 * MAX_DEPTH,
            start: 0,
            count: WINDOWS * kind.near(self.key.shapes) * kind.points(),
        };
        let name = format!("{}-multiples.bin", kind.name());
        (self.folder.join(name), part)
    }

    /// Points read from their file, or computed and written to it. `announced` is their part of the progress total.
    fn file(
        &self,
        part: &(PathBuf, Part),
        announced: u64,
        is_packed: bool,
        task: &Task,
        compute: impl FnOnce() -> Result<Vec<G1Affine>>,
    ) -> Result<Vec<G1Affine>> {
        let known = || -> Result<Option<Vec<G1Affine>>> {
            let points = read_points(&part.0, &part.1);
            if announced > 0 && points.is_some() {
                task.step(announced)?;
            }
            Ok(points)
        };
        if let Some(points) = known()? {
            return Ok(points);
        }
        if self.tau.is_none() && !is_packed && !self.powers_part().0.exists() {
            return Err(missing(&part.0));
        }
        let _lock = lock(&self.folder)?;
        // Another process may have made them while this one waited.
        if let Some(points) = known()? {
            return Ok(points);
        }
        let points = compute()?;
        self.write(part, &points)?;
        Ok(points)
    }

    fn write(&self, (path, part): &(PathBuf, Part), points: &[G1Affine]) -> Result<()> {
        write_points(path, part, points).map_err(|e| unusable(path, e))
    }
}

/// Adds the points of some lanes, data cells first, to those of all lanes.
fn sort_cells(
    points: &[G1Affine],
    depth: usize,
    data: &mut Vec<G1Affine>,
    blinding: &mut Vec<G1Affine>,
) {
    let (of_data, of_blinding) = points.split_at(points.len() / depth * (depth - BLINDING));
    data.extend_from_slice(of_data);
    blinding.extend_from_slice(of_blinding);
}

/// Runs `work` on a separate pool while this thread sleeps. Use it under a lock: a thread that waits on its own pool
/// steals other work, which might need the same lock.
fn apart<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    let none =
        |e: &dyn std::fmt::Display| Error::Setup(format!("no threads could be started: {e}"));
    let pool = rayon::ThreadPoolBuilder::new()
        .num_threads(rayon::current_num_threads())
        .build()
        .map_err(|e| none(&e))?;
    std::thread::scope(|scope| {
        let builder = std::thread::Builder::new().name("zkp-set-up".into());
        let spawned = builder.spawn_scoped(scope, || pool.install(work));
        let finished = spawned.map_err(|e| none(&e))?.join();
        finished.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// An inter-process lock, released when dropped.
fn lock(folder: &Path) -> Result<File> {
    let path = folder.join("lock");
    let file = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path);
    let file = file.map_err(|e| unusable(&path, e))?;
    file.lock().map_err(|e| unusable(&path, e))?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ark_ec::{AffineRepr, CurveGroup};

    #[test]
    fn trapdoors_are_checked() {
        let folder = std::env::temp_dir().join(format!("zkp-engine-srs-{}", std::process::id()));
        let dev = || Srs::with_depths(&folder, &[4]);
        let (first, again) = (dev().unwrap(), dev().unwrap());
        assert_eq!(first.id(), again.id());
        let task = Task::default();
        let grid = first.grid(4, 1, &task).unwrap();
        let points = |grid: &Grid| -> Vec<G1Affine> {
            let both = [&grid.bases, &grid.blinding];
            let all = both.map(|bases| (0..bases.len()).map(|i| bases.get(i)));
            all.into_iter().flatten().collect()
        };
        assert_eq!(points(&grid), points(&again.grid(4, 1, &task).unwrap()));
        // The Lagrange polynomials add up to one.
        let sum: G1Projective = points(&grid).iter().map(|p| p.into_group()).sum();
        assert_eq!(sum.into_affine(), G1Affine::generator());
        let path = folder.join("dev-srs/trapdoor");
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            assert_eq!(
                std::fs::metadata(&path).unwrap().permissions().mode() & 0o777,
                0o600
            );
        }
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[20] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        assert!(matches!(dev(), Err(Error::Setup(_))));
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn work_on_one_pool_does_not_wait_for_itself() {
        let name = format!("zkp-engine-together-{}", std::process::id());
        let folder = std::env::temp_dir().join(name);
        let depths = [8, 16, 32];
        let srs = Srs::with_depths(&folder, &depths).unwrap();
        let pool = rayon::ThreadPoolBuilder::new().num_threads(3).build();
        let pool = pool.unwrap();
        let points = |depth: usize| srs.grid(depth, LANES, &Task::default()).unwrap().lanes();
        for depth in depths {
            // A thread that has made its share takes up the next of these while it waits.
            std::thread::scope(|scope| {
                for late in 0..3 {
                    std::thread::sleep(std::time::Duration::from_millis(10 * late));
                    scope.spawn(|| pool.install(|| assert_eq!(points(depth), LANES)));
                }
            });
        }
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn damaged_points_are_made_again() {
        let folder = std::env::temp_dir().join(format!("zkp-engine-points-{}", std::process::id()));
        let task = Task::default();
        let last_base = || {
            let grid = Srs::dev(&folder).unwrap().grid(64, 1, &task).unwrap();
            grid.bases.get(grid.bases.len() - 1)
        };
        let before = last_base();
        let path = folder.join("dev-srs/grid-64-0.bin");
        let mut bytes = std::fs::read(&path).unwrap();
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        assert_eq!(last_base(), before);
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn a_grid_grows_with_the_lanes_that_are_needed() {
        let name = format!("zkp-engine-lanes-{}", std::process::id());
        let folder = std::env::temp_dir().join(name);
        let task = Task::default();
        let srs = Srs::dev(&folder).unwrap();
        let few = srs.grid(1024, 3, &task).unwrap();
        assert_eq!(few.lanes(), 64);
        let more = srs.grid(1024, 65, &task).unwrap();
        assert_eq!(more.lanes(), 128);
        assert_eq!(srs.grid(1024, 3, &task).unwrap().lanes(), 128);
        // Read again, they are what a setup that was made at once has.
        std::fs::remove_file(folder.join("dev-srs/grid-1024-64.bin")).unwrap();
        let whole = Srs::dev(&folder).unwrap().grid(1024, 128, &task).unwrap();
        for i in [
            0,
            5,
            few.bases.len() - 1,
            few.bases.len(),
            more.bases.len() - 1,
        ] {
            assert_eq!(whole.bases.get(i), more.bases.get(i));
        }
        std::fs::remove_dir_all(&folder).unwrap();
    }
}
