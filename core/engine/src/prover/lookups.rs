//! A faster commitment to helpers that only look values up in a public range table (step 2).
//!
//! `1 / (gamma + v)` takes only as many values as the table has entries, so the bases with equal `v` are summed
//! first. That costs one addition per fraction and row, and one full-size scalar per entry. If `v` is constant in a
//! lane, the sum of that lane's bases is used, and all such lookups share it.

use super::constant_lanes::common;
use super::evaluation::{Evaluation, Lane as Packs, Publics, Workspace, present, zeros};
use super::grid::{GridColumn, LaneReader};
use super::shard::Shard;
use crate::commit::units;
use crate::error::Result;
use crate::parallel;
use crate::program::{Extent, Node, Program};
use crate::public::Kind;
use ark_ff::{AdditiveGroup, Field};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use zeroize::Zeroizing;
use zkp_kernels::{Bases, FieldBackend, Fr, G1Projective, Scalars, batch_invert, msm_bases};

/// Cells of a lane that are looked up together, few enough that the table's inverses stay in the L2 cache.
const TOGETHER: usize = 512;

/// A helper whose fractions are all lookups in one range table.
pub struct Lookups {
    /// The node of `gamma`.
    gamma: usize,
    /// The table holds the integers below this, in the first rows of the program's grid.
    size: usize,
    /// Fractions `weight / (gamma + number)`, by the nodes of weight and number.
    lookups: Vec<(usize, usize)>,
    /// The nodes of the table's multiplicities, if they belong to this helper.
    tallies: Vec<usize>,
}

impl Lookups {
    /// `None` unless the helper has only lookups, and the shortcut saves work on this many `cells`.
    pub fn of(program: &Program, helper: &[(usize, usize)], cells: usize) -> Option<Self> {
        let parts = |denominator: usize| match program.nodes[denominator] {
            Node::Add(gamma, number) if matches!(program.nodes[gamma], Node::Challenge(_)) => {
                Some((gamma, number))
            }
            _ => None,
        };
        // The size of the table whose number a node is.
        let table = |number: usize| match program.nodes[number] {
            Node::Public(p) => {
                let public = &program.publics[p];
                let whole = public.kind == Kind::Index && public.extent.depth == program.depth;
                whole.then_some(public.extent.rows)
            }
            _ => None,
        };
        let (gamma, _) = parts(helper.first()?.1)?;
        let of_gamma = |(n, d): &(usize, usize)| {
            let (own, number) = parts(*d)?;
            (own == gamma).then_some((*n, number))
        };
        let fractions: Vec<(usize, usize)> = helper.iter().map(of_gamma).collect::<Option<_>>()?;
        let all = program.helpers.iter().flatten().filter_map(of_gamma);
        let size = all.filter_map(|(_, number)| table(number)).max()?;
        let (own, lookups): (Vec<_>, Vec<_>) =
            (fractions.into_iter()).partition(|(_, number)| table(*number) == Some(size));
        let lookups = Lookups {
            gamma,
            size,
            lookups,
            tallies: own.into_iter().map(|(numerator, _)| numerator).collect(),
        };
        let plain = cells as u64 * units(&Scalars::Field(&[]));
        (size <= cells && lookups.units(cells) < plain).then_some(lookups)
    }

    /// The work to commit to such a helper, in [`units`].
    pub fn units(&self, cells: usize) -> u64 {
        (self.lookups.len() * cells) as u64 + 2 * self.size as u64 * units(&Scalars::Field(&[]))
    }
}

/// The parts from which a helper's commitment is computed.
pub struct Parts {
    /// For each lookup and row, the value plus one. It is 0 in flat lanes and where the weight is zero.
    codes: Vec<Vec<u32>>,
    /// For each lane the sum of the fractions that are the same in all of its cells.
    flat: Vec<Fr>,
    /// `1 / (gamma + v)`
    inverses: Vec<Fr>,
    /// The contribution of the table's own fractions to the first cells.
    own: Vec<Fr>,
    /// The cost of the commitment, in progress units.
    units: u64,
}

/// The output for one lane of a helper.
struct Lane<'a> {
    cells: &'a mut [Fr],
    /// For each lookup.
    codes: Vec<&'a mut [u32]>,
    own: &'a mut [Fr],
    /// See [`Parts::flat`].
    flat: Fr,
}

struct State<P: FieldBackend> {
    workspace: Workspace<P>,
    reader: LaneReader<P>,
    columns: Vec<Packs<P>>,
    /// The weights of the lookups, their numbers, and the tallies.
    roots: Vec<Packs<P>>,
    weights: Zeroizing<Vec<Fr>>,
    numbers: Zeroizing<Vec<Fr>>,
}

/// `1 / (gamma + v)` for the numbers of a table.
struct Inverses {
    gamma: Fr,
    of: Vec<Fr>,
    /// Multiplying by this makes an element's Montgomery form (2^256 times it) equal to its plain value.
    plain: Fr,
    held: Fr,
}

impl Inverses {
    fn new(gamma: Fr, size: usize) -> Self {
        let mut of: Vec<Fr> = std::iter::successors(Some(gamma), |x| Some(*x + Fr::ONE))
            .take(size)
            .collect();
        batch_invert(&mut of);
        let held = Fr::from(2u64).pow([256]);
        let plain = held.inverse().unwrap_or_default();
        Inverses {
            gamma,
            of,
            plain,
            held,
        }
    }

    /// Adds `weight / (gamma + number)` to each cell; `numbers` are scaled by [`Inverses::plain`]. Sets the code
    /// where the weight is 1 and the number is in the table. Returns whether all other cells have weight zero.
    fn add(&self, weights: &[Fr], numbers: &[Fr], codes: &mut [u32], cells: &mut [Fr]) -> bool {
        let mut known = true;
        let rows = weights.iter().zip(numbers).zip(codes.iter_mut().zip(cells));
        for ((weight, number), (code, cell)) in rows {
            if *weight == Fr::ZERO {
                continue;
            }
            let found = match number.0.0 {
                [v, 0, 0, 0] if *weight == Fr::ONE => self.of.get(v as usize).map(|of| (v, of)),
                _ => None,
            };
            if let Some((v, inverse)) = found {
                *code = v as u32 + 1;
                *cell += inverse;
            } else {
                known = false;
                let denominator = self.gamma + *number * self.held;
                *cell += *weight * denominator.inverse().unwrap_or_default();
            }
        }
        known
    }
}

impl<P: FieldBackend> Shard<'_, P> {
    /// Computes a lookup helper's cells and the parts of its commitment. There are no parts if a weight is not 0 or
    /// 1, or a number is not in the table, as in a false statement.
    pub fn look_up(
        &self,
        lookups: &Lookups,
        grid: &[GridColumn],
        scalars: &[Option<Fr>],
    ) -> Result<(Zeroizing<Vec<Fr>>, Option<Parts>)> {
        let (backend, depth, data) = (self.backend, self.program.depth, self.grid.data());
        let count = lookups.lookups.len();
        let (weights, numbers): (Vec<_>, Vec<_>) = lookups.lookups.iter().copied().unzip();
        let roots = [weights, numbers, lookups.tallies.clone()].concat();
        let wanted = |_: usize, degrees: &[Option<usize>]| {
            let weighed = |root: &usize| *root >= 2 * count || degrees[root % count].is_some();
            present(degrees)
                .into_iter()
                .filter(weighed)
                .collect::<Vec<_>>()
        };
        let publics = Publics::new(backend, self.program, scalars);
        let terms = Evaluation::new(backend, self.program, scalars, &roots, publics, wanted);
        let inverses = Inverses::new(scalars[lookups.gamma].unwrap_or(Fr::ZERO), lookups.size);

        let used = terms.lanes_with(&self.numbers, 0..roots.len());
        self.task.step(((self.lanes - used) * depth) as u64)?;
        let mut values = self.empty_cells(used);
        // Not clones of one: fresh pages are zero, and are first written to by all threads.
        let mut codes: Vec<Vec<u32>> = (0..count).map(|_| vec![0; values.len()]).collect();
        let table = Extent {
            depth,
            rows: lookups.size,
        };
        let mut own = vec![Fr::ZERO; self.own_rows(table).rows];
        let mut own_of_lanes = own.chunks_mut(data);
        let mut codes_of_lanes: Vec<_> = codes.iter_mut().map(|c| c.chunks_mut(data)).collect();
        let lanes = values.chunks_mut(data).map(|cells| Lane {
            cells,
            codes: codes_of_lanes
                .iter_mut()
                .filter_map(Iterator::next)
                .collect(),
            own: own_of_lanes.next().unwrap_or_default(),
            flat: Fr::ZERO,
        });
        let mut lanes: Vec<Lane> = lanes.collect();
        let packs = depth / P::WIDTH;
        let part = packs.min(TOGETHER / P::WIDTH);
        let state = || State::<P> {
            workspace: terms.workspace(),
            reader: self.lane_reader(),
            columns: vec![zeros::<P>(packs); grid.len()],
            roots: vec![zeros::<P>(part); roots.len()],
            weights: Zeroizing::new(vec![Fr::ZERO; part * P::WIDTH]),
            numbers: Zeroizing::new(vec![Fr::ZERO; part * P::WIDTH]),
        };
        let all_known = AtomicBool::new(true);
        let numbered = lanes.iter_mut().enumerate();
        parallel::try_for_each_init(numbered, 8, state, |state, (j, lane)| {
            for k in terms.columns(self.numbers[j]) {
                state.reader.read(&grid[*k], j, &mut state.columns[*k]);
            }
            for start in (0..packs).step_by(part) {
                let place = (self.numbers[j], start..start + part);
                if !self.look_up_part(&terms, &inverses, state, place, lane) {
                    all_known.store(false, Relaxed);
                }
            }
            for codes in &mut lane.codes {
                if let Some(code @ 1..) = common(codes) {
                    lane.flat += inverses.of[code as usize - 1];
                    codes.fill(0);
                }
            }
            self.task.step(depth as u64)
        })?;
        let mut flat: Vec<Fr> = lanes.iter().map(|lane| lane.flat).collect();
        flat.resize(self.lanes, Fr::ZERO);
        codes.retain(|codes| common(codes) != Some(0));
        let units_of_parts = lookups.units(self.cells_in_use());
        if !all_known.into_inner() {
            // Fall back to the full MSM.
            self.task.step(units_of_parts)?;
            let scalars = Scalars::Field(&values);
            self.task.expect(values.len() as u64 * units(&scalars));
            return Ok((values, None));
        }
        let parts = Parts {
            codes,
            flat,
            inverses: inverses.of,
            own,
            units: units_of_parts,
        };
        Ok((values, Some(parts)))
    }

    /// Processes some packs of a lane whose columns are loaded. Returns whether they allow a commitment from parts.
    fn look_up_part(
        &self,
        terms: &Evaluation<P>,
        inverses: &Inverses,
        state: &mut State<P>,
        (j, packs): (usize, Range<usize>),
        lane: &mut Lane,
    ) -> bool {
        let State {
            workspace,
            columns,
            roots,
            weights,
            numbers,
            ..
        } = state;
        let backend = self.backend;
        let (from, start) = (packs.start * P::WIDTH, packs.start);
        roots
            .iter_mut()
            .for_each(|root| backend.fill(root, Fr::ZERO));
        terms.run(workspace, j, packs, columns, |root, block, v| {
            roots[root.number][block.start - start..block.end - start].copy_from_slice(v);
        });
        let (lookups, tallies) = roots.split_at_mut(2 * lane.codes.len());
        let (of_weights, of_numbers) = lookups.split_at_mut(lane.codes.len());
        let cells = &mut lane.cells[from..];
        let mut known = true;
        for ((weight, number), codes) in of_weights.iter().zip(of_numbers).zip(&mut lane.codes) {
            backend.store(weights, weight);
            backend.scale(number, inverses.plain);
            backend.store(numbers, number);
            known &= inverses.add(weights, numbers, &mut codes[from..], cells);
        }
        for tally in tallies {
            backend.store(weights, tally);
            let of_part = inverses.of.iter().skip(j * self.grid.data() + from);
            let sides = lane.own.iter_mut().skip(from).zip(cells.iter_mut());
            for ((own, cell), (tally, inverse)) in sides.zip(weights.iter().zip(of_part)) {
                let side = *tally * inverse;
                *own += side;
                *cell += side;
            }
        }
        known
    }

    /// The sum of the points of each lane in which a lookup of some helpers is flat; the identity for other lanes.
    pub fn lane_sums<'p>(&self, helpers: impl Iterator<Item = &'p Parts> + Clone) -> Bases {
        let data = self.grid.data();
        let needed = |j: &usize| helpers.clone().any(|parts| parts.flat[*j] != Fr::ZERO);
        let mut codes = Vec::new();
        for j in (0..self.lanes).filter(needed) {
            codes.resize(j * data, 0);
            codes.resize((j + 1) * data, j as u32 + 1);
        }
        self.grid.bases.joined(&[(0, &codes)], self.lanes)
    }

    /// The MSM of a helper's data cells, computed from its parts.
    pub fn commit_looked_up(&self, parts: &Parts, lane_sums: &Bases) -> Result<G1Projective> {
        let codes: Vec<(usize, &[u32])> = parts.codes.iter().map(|c| (0, &c[..])).collect();
        let size = parts.inverses.len();
        let joined = self.grid.bases.joined(&codes, size);
        self.task.step(0)?;
        let (rows, own) = parallel::join(
            &|| msm_bases(&joined, 0..size, Scalars::Field(&parts.inverses)),
            &|| {
                msm_bases(
                    &self.grid.bases,
                    0..parts.own.len(),
                    Scalars::Field(&parts.own),
                )
            },
        );
        let flat = msm_bases(lane_sums, 0..self.lanes, Scalars::Field(&parts.flat));
        self.task.step(parts.units)?;
        Ok(rows + own + flat)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn lookups_are_told_from_other_fractions() {
        let program = |index: &str, rows: usize| {
            let public = |kind: &str, rows: usize| json!({"kind": kind, "depth": 64, "rows": rows});
            let program = json!({
                "version": 1, "depth": 64,
                "commitments": [{"dataset": "d", "column": 0, "part": "value", "depth": 64, "rows": 9000}],
                "public": [public("mask", 9000), public(index, rows)], "challenges": ["gamma", "other"],
                "nodes": [["c", "1"], ["ch", 0], ["ch", 1], ["op", 0], ["pub", 0], ["pub", 1], ["h", 0], ["h", 1],
                          ["+", 1, 3], ["+", 1, 5], ["+", 2, 3], ["-", 1, 3]],
                "operands": [{"label": "x", "terms": [[0, 0]]}], "aux": [],
                "helpers": [{"label": "rows", "fractions": [[4, 8]]}, {"label": "table", "fractions": [[4, 9]]}],
                "constraints": [], "sums": [],
            });
            Program::parse(&serde_json::to_vec(&program).unwrap()).unwrap()
        };
        let sides = |program: &Program, helper: &[(usize, usize)]| {
            let found = Lookups::of(program, helper, 9000)?;
            Some((found.size, found.lookups.len(), found.tallies.len()))
        };
        let table = program("index", 300);
        assert_eq!(sides(&table, &[(4, 8)]), Some((300, 1, 0)));
        assert_eq!(sides(&table, &[(4, 8), (4, 8), (4, 9)]), Some((300, 2, 1)));
        // Another challenge, a difference, nothing to look up in, and a table as large as the rows.
        assert_eq!(sides(&table, &[(4, 8), (4, 10)]), None);
        assert_eq!(sides(&table, &[(4, 11)]), None);
        assert_eq!(sides(&program("mask", 300), &[(4, 8)]), None);
        assert_eq!(sides(&program("index", 9000), &[(4, 8)]), None);
    }
}
