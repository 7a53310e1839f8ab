//! Commitments (specification: argument, section 3).

use crate::column::{Cells, Column, DepthSums};
use crate::dictionary::{Dictionary, Group, groups};
use crate::domain::{BLINDING, LANES};
use crate::encoding::{g1_from_bytes, g1_to_bytes};
use crate::error::{Error, Result, argument};
use crate::srs::{Grid, Srs};
use crate::task::Task;
use crate::transcript::commitment_blinding;
use ark_ec::CurveGroup;
use ark_ff::AdditiveGroup;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use zkp_kernels::{Bases, Fr, G1Projective, Rows, Scalars, msm_bases, msm_rows, msm_with_progress};

/// Maximum number of terms per MSM. Longer ones need fewer additions, but are slower because of worse locality.
pub(crate) const PIECE: usize = 1 << 20;

/// Progress units per term, roughly proportional to its time.
pub(crate) fn units(scalars: &Scalars<'_>) -> u64 {
    match scalars {
        Scalars::Field(_) => 16,
        Scalars::U64(_) | Scalars::I64(_) => 4,
        Scalars::U16(_) | Scalars::Bool(_) => 1,
    }
}

/// `sum scalars[i] G_i` over the first cells of a grid, in the order of rows, in pieces. Counts
/// [`units`] for each term.
pub(crate) fn msm_rows_of(task: &Task, grid: &Grid, scalars: Scalars<'_>) -> Result<G1Projective> {
    let mut sum = G1Projective::ZERO;
    for start in (0..scalars.len()).step_by(PIECE) {
        let range = start..(start + PIECE).min(scalars.len());
        sum += msm_of_cells(task, grid, range.clone(), range_of(scalars, range))?;
    }
    Ok(sum)
}

/// `sum scalars[i] G_i` over some cells of a grid, in row order. Reports [`units`] per term.
///
/// If many full-size scalars are equal, as in a low-cardinality column, their bases are summed first.
pub(crate) fn msm_of_cells(
    task: &Task,
    grid: &Grid,
    cells: Range<usize>,
    scalars: Scalars<'_>,
) -> Result<G1Projective> {
    let all = scalars.len() as u64 * units(&scalars);
    let done = AtomicU64::new(0);
    let watch = |share: f64| {
        let part = (share * all as f64) as u64;
        done.fetch_add(part, Relaxed);
        task.step(part).is_ok()
    };
    let repeated = match scalars {
        Scalars::Field(scalars) => Dictionary::of(scalars).map(|d| (d.different(scalars), d)),
        _ => None,
    };
    let sum = match repeated {
        Some((different, dictionary)) => {
            let joined = (grid.bases).joined(&[(cells.start, &dictionary.codes)], different.len());
            let scalars = Scalars::Field(&different);
            msm_with_progress(&joined, 0..different.len(), scalars, &watch)
        }
        None => msm_with_progress(&grid.bases, cells, scalars, &watch),
    };
    task.step(all.saturating_sub(done.into_inner()))?;
    sum.ok_or(Error::Interrupted)
}

/// Commits to the cells of a table of depth `depth` on a grid, without blinding.
pub(crate) fn commit_cells(
    task: &Task,
    grid: &Grid,
    depth: usize,
    cells: &Cells,
) -> Result<G1Projective> {
    if depth == grid.depth {
        return cells.with_scalars(|scalars| msm_rows_of(task, grid, scalars));
    }
    let spread = cells.spread(depth - BLINDING, grid.data());
    spread.with_scalars(|scalars| msm_rows_of(task, grid, scalars))
}

/// Cells whose depth sums are computed between two checks for cancellation.
const TOGETHER: usize = 1 << 19;

/// The depth sums of a column on the grid of its own depth, computed once, some positions at a
/// time. Counts two [`units`] for each cell of the lanes in use then.
pub(crate) fn depth_sums(
    task: &Task,
    srs_id: &[u8; 32],
    grid: &Grid,
    column: &Column,
) -> Result<Arc<DepthSums>> {
    if let Some(sums) = column.known_depth_sums(srs_id, grid.depth) {
        return Ok(sums);
    }
    let data = grid.data();
    let lanes = column.rows().div_ceil(data);
    let together = (TOGETHER / lanes.max(1)).clamp(1, data);
    let mut sums = Vec::with_capacity(data);
    for start in (0..data).step_by(together) {
        let positions = start..(start + together).min(data);
        let rows = Rows {
            rows: positions.len(),
            terms: lanes,
            row: 1,
            column: data,
            start,
        };
        let cells = column.cells.by_position(data, positions);
        sums.extend(cells.with_scalars(|scalars| msm_rows(&grid.bases, rows, scalars)));
        task.step(2 * cells.len() as u64 * cells.units())?;
    }
    let sums = Arc::new(G1Projective::normalize_batch(&sums));
    column.keep_depth_sums(srs_id, grid.depth, sums.clone());
    Ok(sums)
}

/// Computes and keeps the depth sums of a table's columns, including those that would not pay off in one proof.
///
/// # Errors
/// As [`Srs::grid`].
pub fn cache_depth_sums(srs: &Srs, depth: usize, columns: &[&Column], task: &Task) -> Result<()> {
    for column in columns {
        let lanes = column
            .rows()
            .div_ceil(depth.saturating_sub(BLINDING).max(1));
        let grid = srs.grid(depth, lanes, task)?;
        depth_sums(task, srs.id(), &grid, column)?;
    }
    Ok(())
}

fn range_of(scalars: Scalars<'_>, range: Range<usize>) -> Scalars<'_> {
    match scalars {
        Scalars::Field(s) => Scalars::Field(&s[range]),
        Scalars::U64(s) => Scalars::U64(&s[range]),
        Scalars::I64(s) => Scalars::I64(&s[range]),
        Scalars::U16(s) => Scalars::U16(&s[range]),
        Scalars::Bool(s) => Scalars::Bool(&s[range]),
    }
}

/// The unblinded commitments of the columns of a group, in its order.
///
/// The bases of equal rows are summed once. What remains is a shorter table of the distinct rows, whose columns are
/// grouped again.
fn commit_group(bases: &Bases, columns: &[&Cells], group: &Group) -> Vec<G1Projective> {
    let dictionary = &group.dictionary;
    let joined = bases.joined(&[(0, &dictionary.codes)], dictionary.len());
    let values = group.columns.iter().map(|k| dictionary.values(columns[*k]));
    let values: Vec<Cells> = values.collect();
    let values: Vec<&Cells> = values.iter().collect();
    let mut sums = vec![None; values.len()];
    for group in groups(&values) {
        let found = commit_group(&joined, &values, &group);
        (group.columns.iter().zip(found)).for_each(|(k, sum)| sums[*k] = Some(sum));
    }
    let plain = |cells: &Cells| cells.with_scalars(|all| msm_bases(&joined, 0..all.len(), all));
    let sums = sums.into_iter().zip(values);
    sums.map(|(sum, cells)| sum.unwrap_or_else(|| plain(cells)))
        .collect()
}

/// Fills in the missing unblinded commitments of the columns that have few distinct values.
fn commit_repeated(
    task: &Task,
    grid: &Grid,
    columns: &[&Column],
    sums: &mut [Option<G1Projective>],
) -> Result<()> {
    let missing = columns.iter().zip(sums).filter(|(_, sum)| sum.is_none());
    let (cells, mut sums): (Vec<&Cells>, Vec<_>) = missing.map(|(c, sum)| (&c.cells, sum)).unzip();
    for group in groups(&cells) {
        let found = commit_group(&grid.bases, &cells, &group);
        for (k, sum) in group.columns.iter().zip(found) {
            *sums[*k] = Some(sum);
            task.step(cells[*k].len() as u64 * cells[*k].units())?;
        }
    }
    Ok(())
}

/// Commits to columns of a table of depth `depth`; the blinding of each is derived from the seed
/// and its label. Returns encoded points.
///
/// # Errors
/// [`crate::Error::Argument`] if a column has too many rows or labels are missing or repeated;
/// [`crate::Error::Setup`]; [`crate::Error::Interrupted`].
pub fn commit(
    srs: &Srs,
    depth: usize,
    columns: &[&Column],
    labels: &[&[u8]],
    seed: &[u8; 32],
    task: &Task,
) -> Result<Vec<[u8; 32]>> {
    if columns.len() != labels.len() {
        return argument(format!(
            "{} columns but {} labels",
            columns.len(),
            labels.len()
        ));
    }
    if (1..labels.len()).any(|i| labels[..i].contains(&labels[i])) {
        return argument("two columns of one commitment have the same label");
    }
    let rows = columns.iter().map(|c| c.rows()).max().unwrap_or(0);
    let lanes = rows.div_ceil(depth.saturating_sub(BLINDING).max(1));
    if lanes > LANES {
        return argument(format!("{rows} rows do not fit into depth {depth}"));
    }
    let grid = srs.grid(depth, lanes, task)?;
    let known = columns.iter().map(|c| c.known_sum(srs.id(), depth));
    let mut sums: Vec<Option<G1Projective>> = known.collect();
    let missing = columns.iter().zip(&sums).filter(|(_, sum)| sum.is_none());
    task.expect(
        missing
            .map(|(c, _)| c.rows() as u64 * c.cells.units())
            .sum(),
    );
    commit_repeated(task, &grid, columns, &mut sums)?;
    let mut points = Vec::with_capacity(columns.len());
    for ((column, label), sum) in columns.iter().zip(labels).zip(sums) {
        let blinding: Fr = commitment_blinding(seed, srs.id(), depth, label);
        let sum = match sum {
            Some(sum) => sum,
            // Their depth sums cost little more than one MSM, and halve the work of the first proof of a fact.
            None if column.cells.bits() < 8 => {
                task.expect(column.rows() as u64 * column.cells.units());
                depth_sums(task, srs.id(), &grid, column)?.iter().sum()
            }
            None => commit_cells(task, &grid, depth, &column.cells)?,
        };
        column.keep_sum(srs.id(), depth, sum);
        // The blinding cell is in lane 0, which a restricted setup may lack.
        points.push(sum + grid.commit_blinding(&[blinding][..srs.lanes_below(1).len()]));
    }
    Ok(G1Projective::normalize_batch(&points)
        .iter()
        .map(g1_to_bytes)
        .collect())
}

/// Adds the commitments to parts of a column, each made under a [restricted](Srs::restricted) setup.
///
/// # Errors
/// [`crate::Error::Argument`] if a part is not the encoding of a point.
pub fn add_commitments(parts: &[[u8; 32]]) -> Result<[u8; 32]> {
    let mut sum = G1Projective::ZERO;
    for part in parts {
        let Some(point) = g1_from_bytes(part) else {
            return argument("a part of a commitment is not a point of the curve");
        };
        sum += point;
    }
    Ok(g1_to_bytes(&sum.into_affine()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use ark_ec::AffineRepr;
    use ark_ff::UniformRand;
    use zkp_kernels::G1Affine;

    #[test]
    fn columns_of_few_different_cells_have_the_same_sums() {
        let mut rng = ark_std::test_rng();
        let step = G1Affine::generator().into_group();
        let points = std::iter::successors(Some(step), |p| Some(*p + step)).take(8 * LANES);
        let points = G1Projective::normalize_batch(&points.collect::<Vec<_>>());
        let grid = Grid {
            depth: 8,
            bases: Bases::new(&points),
            blinding: Bases::new(&[]),
        };
        let values: Vec<Fr> = (0..5).map(|_| Fr::rand(&mut rng)).collect();
        let rows = 5 * LANES - 7;
        let cells = [
            Cells::I64((0..rows as i64).map(|i| -i).collect()),
            Cells::U64((0..rows as u64).map(|i| (i * i % 5) << 60).collect()),
            Cells::Field((0..rows).map(|i| values[i * i % 5]).collect()),
            Cells::Field((0..rows).map(|_| Fr::rand(&mut rng)).collect()),
            Cells::Field(vec![Fr::ZERO; rows]),
            Cells::I64((0..rows as i64).map(|i| i % 211 - 100).collect()),
            Cells::Bool((0..rows).map(|i| u8::from(i % 3 == 0)).collect()),
            Cells::U16((0..rows - 1).map(|i| (i % 3) as u16).collect()),
            Cells::Coded {
                codes: (0..rows).map(|i| (i % 6) as u16).collect(),
                values: [&values[..], &[Fr::ZERO]].concat(),
            },
        ];
        let columns = cells.map(|cells| Column::new(cells).unwrap());
        let columns: Vec<&Column> = columns.iter().collect();
        let task = Task::default();
        let mut sums = vec![None; columns.len()];
        commit_repeated(&task, &grid, &columns, &mut sums).unwrap();
        let known: Vec<bool> = sums.iter().map(Option::is_some).collect();
        assert_eq!(
            known,
            [false, true, true, false, true, true, true, false, true]
        );
        for (column, sum) in columns.iter().zip(sums) {
            let plain = commit_cells(&task, &grid, 8, &column.cells).unwrap();
            assert_eq!(sum.unwrap_or(plain), plain);
        }
    }
}
