//! Columns on the grid, converted to field elements one lane at a time when they are read. Converting a lane takes
//! about as long as fetching it from memory, and storing the whole grid would take 32 bytes per cell.

use super::constant_lanes::{ConstantLane, common};
use super::shard::Shard;
use crate::column::{Cells, decoded};
use crate::domain::BLINDING;
use crate::program::Extent;
use ark_ff::{AdditiveGroup, Field};
use std::ops::Range;
use zeroize::Zeroizing;
use zkp_kernels::{FieldBackend, Fr};

/// A column of a proof: a linear combination of cells, plus random blinding cells.
pub struct GridColumn<'a> {
    pub terms: Vec<Term<'a>>,
    /// The cells at the blinding positions of the lanes that can hold rows, lane by lane. In the
    /// others the column is zero.
    pub blinding: Zeroizing<Vec<Fr>>,
}

impl GridColumn<'_> {
    /// The number of lanes beyond which the column is zero.
    pub fn lanes(&self) -> usize {
        self.blinding.len() / BLINDING
    }

    /// The cells at the blinding positions of lane `j`.
    pub fn blinding_of(&self, j: usize) -> [Fr; BLINDING] {
        let lanes = self.blinding.as_chunks::<BLINDING>().0;
        lanes.get(j).copied().unwrap_or_default()
    }

    /// Lane `j`, of `data` cells, if every term is constant in it.
    pub fn flat(&self, j: usize, data: usize) -> Option<ConstantLane> {
        let value: Option<Fr> = self.terms.iter().map(|term| term.flat(j, data)).sum();
        Some(ConstantLane::new(value?, self.blinding_of(j)))
    }
}

/// Cells and their coefficient.
pub struct Term<'a> {
    pub coefficient: Fr,
    pub cells: Source<'a>,
    /// Where the cells lie; beyond it are zeros.
    pub extent: Extent,
}

impl Term<'_> {
    /// The term's value in lane `j`, if it is the same in all `data` cells.
    fn flat(&self, j: usize, data: usize) -> Option<Fr> {
        let rows = self.extent.rows_of_lane(j);
        let whole = rows.len() == data;
        let cell = match &self.cells {
            _ if rows.is_empty() => Fr::ZERO,
            Source::Computed(v) => common(&v[rows])?,
            Source::Witness(Cells::Field(v)) => common(&v[rows])?,
            Source::Witness(Cells::Coded { codes, values }) => {
                values[common(&codes[rows])? as usize]
            }
            Source::Witness(Cells::I64(v)) => common(&v[rows])?.into(),
            Source::Witness(Cells::U64(v)) => common(&v[rows])?.into(),
            Source::Witness(Cells::U16(v)) => common(&v[rows])?.into(),
            Source::Witness(Cells::Bool(v)) => common(&v[rows])?.into(),
        };
        (whole || cell == Fr::ZERO).then(|| self.coefficient * cell)
    }
}

pub enum Source<'a> {
    Witness(&'a Cells),
    /// The data cells of the first lanes, lane by lane.
    Computed(Zeroizing<Vec<Fr>>),
}

/// Elements converted at a time, so that the buffers stay in the L1 cache.
const BLOCK: usize = 512;

/// Working memory of one thread to read lanes with.
pub struct LaneReader<P: FieldBackend> {
    backend: P,
    integers: Zeroizing<Vec<u64>>,
    packs: Vec<P::Pack>,
}

impl<P: FieldBackend> Shard<'_, P> {
    /// Allocates working memory for one thread.
    pub fn lane_reader(&self) -> LaneReader<P> {
        let block = self.program.depth.min(BLOCK);
        LaneReader {
            backend: self.backend,
            integers: Zeroizing::new(vec![0; block]),
            packs: vec![P::Pack::default(); block / P::WIDTH],
        }
    }
}

impl<P: FieldBackend> LaneReader<P> {
    /// Lane `j` of a column.
    pub fn read(&mut self, column: &GridColumn, j: usize, lane: &mut [P::Pack]) {
        self.add_up([(column, Fr::ONE)], j, lane);
        let first = lane.len() - BLINDING.div_ceil(P::WIDTH);
        let tail = &mut lane[first..];
        let mut elements = Zeroizing::new(vec![Fr::ZERO; tail.len() * P::WIDTH]);
        self.backend.store(&mut elements, tail);
        let cells = elements.len() - BLINDING;
        elements[cells..].copy_from_slice(&column.blinding_of(j));
        self.backend.load(tail, &elements);
    }

    /// Lane `j` of a weighted sum of columns. Only the data cells of the result are meaningful.
    pub fn add_up<'c>(
        &mut self,
        columns: impl IntoIterator<Item = (&'c GridColumn<'c>, Fr)>,
        j: usize,
        lane: &mut [P::Pack],
    ) {
        let data = lane.len() * P::WIDTH - BLINDING;
        let (mut constant, mut others) = (Fr::ZERO, Vec::new());
        for (column, weight) in columns {
            for term in &column.terms {
                match term.flat(j, data) {
                    Some(value) => constant += weight * value,
                    None => others.push((term, weight * term.coefficient)),
                }
            }
        }
        // Helpers, and operands that are kept.
        if let [(term, factor)] = others[..] {
            let as_it_is = factor == Fr::ONE && constant == Fr::ZERO;
            if let (Source::Computed(cells), true) = (&term.cells, as_it_is) {
                return load_cells(self.backend, lane, &cells[term.extent.rows_of_lane(j)]);
            }
        }
        let block = self.packs.len();
        for (number, lane) in lane.chunks_mut(block).enumerate() {
            self.backend.fill(lane, constant);
            let start = number * block * P::WIDTH;
            for (term, factor) in &others {
                let of_lane = term.extent.rows_of_lane(j);
                let first = of_lane.start + start;
                let rows = first..of_lane.end.min(first + lane.len() * P::WIDTH);
                if !rows.is_empty() {
                    self.add(term, rows, *factor, lane);
                }
            }
        }
    }

    /// Adds some cells of a term, times `c`, to the start of a block.
    fn add(&mut self, term: &Term, rows: Range<usize>, c: Fr, lane: &mut [P::Pack]) {
        match &term.cells {
            Source::Computed(v) => self.add_elements(&v[rows], c, lane),
            Source::Witness(Cells::Field(v)) => self.add_elements(&v[rows], c, lane),
            Source::Witness(Cells::Coded { codes, values }) => {
                self.add_coded(&codes[rows], values, c, lane);
            }
            Source::Witness(Cells::I64(v)) => {
                self.add_integers(&v[rows], |x| x as u64, true, c, lane);
            }
            Source::Witness(Cells::U64(v)) => self.add_integers(&v[rows], |x| x, false, c, lane),
            Source::Witness(Cells::U16(v)) => {
                self.add_integers(&v[rows], u64::from, false, c, lane);
            }
            Source::Witness(Cells::Bool(v)) => {
                self.add_integers(&v[rows], u64::from, false, c, lane);
            }
        }
    }

    fn add_integers<T: Copy>(
        &mut self,
        cells: &[T],
        word: impl Fn(T) -> u64,
        signed: bool,
        c: Fr,
        lane: &mut [P::Pack],
    ) {
        let packs = cells.len().div_ceil(P::WIDTH);
        let words = &mut self.integers[..packs * P::WIDTH];
        let (used, rest) = words.split_at_mut(cells.len());
        for (to, x) in used.iter_mut().zip(cells) {
            *to = word(*x);
        }
        rest.fill(0);
        self.backend
            .add_scaled_integers(&mut lane[..packs], words, signed, c);
    }

    /// Scales the distinct values instead of the cells, if they are much fewer.
    fn add_coded(&mut self, codes: &[u16], values: &[Fr], c: Fr, lane: &mut [P::Pack]) {
        if values.len() * P::WIDTH > codes.len() {
            return self.add_elements(&Zeroizing::new(decoded(codes, values)), c, lane);
        }
        let scaled = Zeroizing::new(values.iter().map(|x| c * x).collect::<Vec<Fr>>());
        self.add_elements(&Zeroizing::new(decoded(codes, &scaled)), Fr::ONE, lane);
    }

    fn add_elements(&mut self, cells: &[Fr], c: Fr, lane: &mut [P::Pack]) {
        let packs = cells.len().div_ceil(P::WIDTH);
        let (packs, lane) = (&mut self.packs[..packs], &mut lane[..packs]);
        load_cells(self.backend, packs, cells);
        match c == Fr::ONE {
            true => self.backend.add_assign(lane, packs),
            false => self.backend.add_scaled(lane, packs, c),
        }
    }
}

/// Sets the first packs to some cells, the last of them filled up with zeros.
fn load_cells<P: FieldBackend>(backend: P, packs: &mut [P::Pack], cells: &[Fr]) {
    let (whole, rest) = cells.split_at(cells.len() / P::WIDTH * P::WIDTH);
    let (full, after) = packs.split_at_mut(whole.len() / P::WIDTH);
    backend.load(full, whole);
    if !rest.is_empty() {
        let mut elements = Zeroizing::new(vec![Fr::ZERO; P::WIDTH]);
        elements[..rest.len()].copy_from_slice(rest);
        backend.load(&mut after[..1], &elements);
    }
}
