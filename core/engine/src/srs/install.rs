//! Installs a setup from its bases, or from its powers. Powers are stored, and grids grow from them on demand.

use super::{KEY_FILE, Kind, Srs, WINDOW, WINDOWS, lagrange, lock, missing, unusable};
use crate::ceremony::{POINT_BYTES, SetupBases};
use crate::domain::BLINDING;
use crate::error::Result;
use crate::key::VerificationKey;
use crate::parallel;
use crate::store::{Part, read_some_points, write_atomically};
use crate::task::Task;
use std::ops::Range;
use std::path::{Path, PathBuf};
use zkp_kernels::{G1Affine, affine};

/// Not `.bin`: those files are sent to workers and to the nodes of a cluster.
const POWERS_FILE: &str = "powers";

impl Srs {
    /// Writes a setup to a folder, from checked powers `[tau^k]1`. The key is written last, so a folder with a key is
    /// usable.
    ///
    /// # Errors
    /// [`crate::Error::Setup`] if the folder cannot be written, [`crate::Error::Interrupted`].
    pub(crate) fn install(
        folder: &Path,
        key: VerificationKey,
        powers: &[G1Affine],
        task: &Task,
    ) -> Result<Self> {
        std::fs::create_dir_all(folder).map_err(|e| unusable(folder, e))?;
        let srs = Self::new(key, folder.to_owned(), None);
        let _lock = lock(folder)?;
        let shapes = srs.key.shapes;
        srs.write(&srs.powers_part(), powers)?;
        for kind in Kind::all(shapes) {
            for lanes in kind.files(shapes, kind.lanes(shapes)) {
                let part = srs.part(kind, &lanes);
                if srs.can_defer(kind, &lanes) && (!part.0.exists() || is_readable(&part)) {
                    continue;
                }
                let points = match kind {
                    Kind::Monomials => powers[lanes.clone()].to_vec(),
                    Kind::Blinds => {
                        let lane =
                            |j: usize| (0..BLINDING).map(move |i| powers[shapes.lanes * i + j]);
                        lanes.clone().flat_map(lane).collect()
                    }
                    Kind::Grid(depth) => {
                        task.expect(srs.work(kind, &lanes));
                        lagrange::grid(&powers[..depth * shapes.lanes], depth, &lanes, task)?
                    }
                };
                srs.write_lanes(kind, &lanes, &points)?;
            }
        }
        srs.write_key()?;
        Ok(srs)
    }

    /// As [`Srs::install`], from checked bases. Other lanes that the folder already has are kept.
    /// `later` has the encoded points of further whole files of the deepest grid, which are not checked yet.
    pub(crate) fn install_bases(
        folder: &Path,
        bases: &SetupBases,
        later: &[[u8; POINT_BYTES]],
        task: &Task,
    ) -> Result<Self> {
        std::fs::create_dir_all(folder).map_err(|e| unusable(folder, e))?;
        let key = VerificationKey::parse(bases.key().bytes())?;
        let shapes = key.shapes;
        let srs = Self::new(key, folder.to_owned(), None);
        let _lock = lock(folder)?;
        for kind in Kind::all(shapes) {
            for lanes in kind.files(shapes, bases.held(kind)) {
                let cells = lanes.start * kind.points()..lanes.end * kind.points();
                srs.write_lanes(kind, &lanes, &bases.points_of(kind)[cells])?;
                task.step(0)?;
            }
        }
        let (kind, depth) = (Kind::Grid(shapes.deepest()), shapes.deepest());
        let files = kind.files(shapes, bases.lanes() + later.len() / depth);
        for lanes in files.filter(|lanes| lanes.start >= bases.lanes()) {
            if !is_readable(&srs.part(kind, &lanes)) {
                let start = (lanes.start - bases.lanes()) * depth;
                srs.write_packed(kind, &lanes, &later[start..][..lanes.len() * depth])?;
                task.step(0)?;
            }
        }
        srs.write_key()?;
        Ok(srs)
    }

    /// Writes one file from its points, given lane by lane, and the multiples that derive from it.
    fn write_lanes(&self, kind: Kind, lanes: &Range<usize>, points: &[G1Affine]) -> Result<()> {
        self.write(&self.part(kind, lanes), &kind.in_order(points))?;
        let near_lanes = kind.near(self.key.shapes);
        if lanes.start < near_lanes {
            let near = kind.in_order(&points[..near_lanes * kind.points()]);
            self.write(&self.near_part(kind), &window_multiples(near))?;
        }
        Ok(())
    }

    fn write_key(&self) -> Result<()> {
        let path = self.folder.join(KEY_FILE);
        write_atomically(&path, &[self.key.bytes()], false).map_err(|e| unusable(&path, e))
    }

    /// How many lanes of its deepest grid the setup has, or can compute. An agreement may bring only the first ones.
    pub fn held_lanes(&self) -> usize {
        let shapes = self.key.shapes;
        if self.tau.is_some() || self.powers_part().0.exists() {
            return shapes.lanes;
        }
        let kind = Kind::Grid(shapes.deepest());
        let files = kind.files(shapes, shapes.lanes);
        // In this order, since another process may write the points and then delete the packed file.
        let stored = files
            .take_while(|lanes| self.is_packed(kind, lanes) || self.part(kind, lanes).0.exists());
        // Without its first file it is not small but damaged, which reading it will report.
        stored.last().map_or(shapes.lanes, |lanes| lanes.end)
    }

    /// Whether the points of an installed setup are undamaged, and the missing ones can be computed.
    pub fn is_intact(&self) -> bool {
        self.is_intact_for(self.key.shapes.lanes)
    }

    /// As [`Srs::is_intact`], for the first `deep` lanes of the deepest grid.
    pub fn is_intact_for(&self, deep: usize) -> bool {
        let shapes = self.key.shapes;
        let has_powers = is_readable(&self.powers_part());
        Kind::all(shapes).all(|kind| {
            let is_usable = |lanes: Range<usize>| {
                let part = self.part(kind, &lanes);
                self.is_packed(kind, &lanes)
                    || is_readable(&part)
                    || (has_powers && self.can_defer(kind, &lanes) && !part.0.exists())
            };
            kind.files(shapes, kind.held(shapes, deep)).all(is_usable)
                && (kind.near(shapes) == 0 || is_readable(&self.near_part(kind)))
        })
    }

    /// The points of one file of a grid, computed from the stored powers.
    pub(super) fn grid_from_powers(
        &self,
        depth: usize,
        lanes: &Range<usize>,
        task: &Task,
    ) -> Result<Vec<G1Affine>> {
        let (path, part) = self.powers_part();
        let powers = read_some_points(&path, &part, |k| k < depth * self.key.shapes.lanes);
        let points = lagrange::grid(&powers.ok_or_else(|| missing(&path))?, depth, lanes, task)?;
        Ok(Kind::Grid(depth).in_order(&points))
    }

    /// The file of all powers.
    pub(super) fn powers_part(&self) -> (PathBuf, Part) {
        let count = self.key.shapes.deepest() * self.key.shapes.lanes;
        let (_, part) = self.part(Kind::Monomials, &(0..count));
        (self.folder.join(POWERS_FILE), part)
    }

    /// Whether a file can wait for its first use: it is of a grid, and no precomputed multiples derive from it.
    fn can_defer(&self, kind: Kind, lanes: &Range<usize>) -> bool {
        matches!(kind, Kind::Grid(_)) && lanes.start >= kind.near(self.key.shapes)
    }
}

fn is_readable((path, part): &(PathBuf, Part)) -> bool {
    read_some_points(path, part, |_| false).is_some()
}

/// `2^(c w)` times each point, window by window.
fn window_multiples(mut row: Vec<G1Affine>) -> Vec<G1Affine> {
    let mut rows = row.clone();
    for _ in 1..WINDOWS {
        parallel::for_each(row.chunks_mut(affine::BATCH), |points| {
            (0..WINDOW).for_each(|_| affine::double(points))
        });
        rows.extend_from_slice(&row);
    }
    rows
}
