//! Evaluates expressions lane by lane, on the depth axis or on one of its cosets.

use crate::domain::Domain;
use crate::eval::{Output, Registers, Root, Tape};
use crate::program::{Node, Program};
use crate::public::{AlongDepth, Public};
use ark_ff::Field;
use std::collections::BTreeSet;
use std::ops::Range;
use zkp_kernels::{Coset, FieldBackend, Fr};

/// Elements evaluated at a time, so that intermediate values stay in the L1 cache.
pub const BLOCK: usize = 128;

/// A lane in the form of a backend.
pub type Lane<P> = Vec<<P as FieldBackend>::Pack>;

/// `values` in packs.
pub fn load<P: FieldBackend>(backend: P, values: &[Fr]) -> Lane<P> {
    let mut out = zeros::<P>(values.len() / P::WIDTH);
    backend.load(&mut out, values);
    out
}

/// Packs as elements.
pub fn store<P: FieldBackend>(backend: P, packs: &[P::Pack]) -> Vec<Fr> {
    let mut out = vec![Fr::default(); packs.len() * P::WIDTH];
    backend.store(&mut out, packs);
    out
}

/// `packs` packs of zeros.
pub fn zeros<P: FieldBackend>(packs: usize) -> Lane<P> {
    vec![P::Pack::default(); packs]
}

/// `sum += factor * values`; the first sum of every program has the factor one.
pub fn add_weighted<P: FieldBackend>(
    backend: P,
    sum: &mut [P::Pack],
    values: &[P::Pack],
    factor: Fr,
) {
    match factor == Fr::ONE {
        true => backend.add_assign(sum, values),
        false => backend.add_scaled(sum, values, factor),
    }
}

/// The public columns on the depth axis, on a coset of it, or elsewhere.
pub struct Publics<P: FieldBackend> {
    columns: Vec<AlongDepth<Lane<P>>>,
    /// Whether it is the axis itself, on which a column is zero beyond its data positions.
    on_axis: bool,
    packs: usize,
}

impl<P: FieldBackend> Publics<P> {
    /// On the axis.
    pub fn new(backend: P, program: &Program, scalars: &[Option<Fr>]) -> Self {
        let along =
            |p: &Public| p.along_depth(program.depth, scalars, |cells| load(backend, &cells));
        Publics {
            columns: program.publics.iter().map(along).collect(),
            on_axis: true,
            packs: program.depth / P::WIDTH,
        }
    }

    /// The same columns, without tracking the positions beyond which they are zero.
    pub fn by_lanes(mut self) -> Self {
        self.on_axis = false;
        self
    }

    /// Coefficients on the axis.
    pub fn coefficients(mut self, backend: P, domain: &Domain) -> Self {
        for column in &mut self.columns {
            column.each(|lane| backend.ifft(lane, &domain.twiddles));
        }
        self.on_axis = false;
        self
    }

    /// Values on a coset from coefficients.
    pub fn on_coset(&self, backend: P, coset: &Coset) -> Self {
        let mut columns = self.columns.clone();
        for column in &mut columns {
            column.each(|lane| backend.coset_fft(lane, coset));
        }
        Publics {
            columns,
            on_axis: false,
            packs: self.packs,
        }
    }
}

/// Some nodes of a program, ready to be evaluated on lanes of the depth axis, of a coset, or at
/// other points.
pub struct Evaluation<P: FieldBackend> {
    backend: P,
    stretches: Vec<LaneRun>,
    publics: Publics<P>,
    zero: Lane<P>,
}

/// Consecutive lanes on which the same public columns are zero, and which lie inside the masks of the same sums.
struct LaneRun {
    first: usize,
    segments: Vec<Segment>,
    /// The columns that are read, in ascending order.
    columns: Vec<usize>,
}

/// A range of positions within a [`LaneRun`] on which the same public columns are zero, and its tape.
pub struct Segment {
    pub packs: Range<usize>,
    tape: Tape,
}

impl Segment {
    /// The roots that are computed here.
    pub fn roots(&self) -> &[Root] {
        &self.tape.roots
    }
}

/// Working memory of one thread.
pub struct Workspace<P: FieldBackend> {
    registers: Registers<P>,
    buffers: Vec<Lane<P>>,
}

impl<P: FieldBackend> Evaluation<P> {
    /// Compiles the `wanted` nodes among `roots` for each segment of each [`LaneRun`], which is identified by its
    /// first lane; see [`Tape::new`]. No run crosses the boundary of a sum's mask.
    pub fn new<O: Into<Output>>(
        backend: P,
        program: &Program,
        scalars: &[Option<Fr>],
        roots: &[usize],
        publics: Publics<P>,
        wanted: impl Fn(usize, &[Option<usize>]) -> Vec<O>,
    ) -> Self {
        let packs = publics.packs;
        let outputs = |lane, degrees: &[Option<usize>]| Output::list(wanted(lane, degrees));
        let stretches = compile_runs(program, scalars, roots, P::WIDTH, publics.on_axis, &outputs);
        Evaluation {
            backend,
            stretches,
            publics,
            zero: zeros::<P>(packs),
        }
    }

    /// All segments of all lanes.
    pub fn all_segments(&self) -> impl Iterator<Item = &Segment> {
        self.stretches.iter().flat_map(|s| &s.segments)
    }

    fn stretch(&self, lane: usize) -> &LaneRun {
        let after = self.stretches.partition_point(|s| s.first <= lane);
        // The first run starts at lane 0.
        &self.stretches[after - 1]
    }

    /// The segments of a lane.
    pub fn segments(&self, lane: usize) -> &[Segment] {
        &self.stretch(lane).segments
    }

    /// How many of these lanes there are up to the last on which one of the `roots` is computed; at least one.
    pub fn lanes_with(&self, lanes: &[usize], roots: Range<usize>) -> usize {
        let computes = |segment: &Segment| {
            segment
                .roots()
                .iter()
                .any(|root| roots.contains(&root.number))
        };
        let last = lanes
            .iter()
            .rposition(|lane| self.segments(*lane).iter().any(computes));
        last.unwrap_or(0) + 1
    }

    /// The columns that are read on a lane, in ascending order.
    pub fn columns(&self, lane: usize) -> &[usize] {
        &self.stretch(lane).columns
    }

    pub fn workspace(&self) -> Workspace<P> {
        Workspace {
            registers: Registers::default(),
            buffers: vec![self.zero.clone(); self.publics.columns.len()],
        }
    }

    /// Evaluates on those packs of a lane that are in `range`, block after block, and hands the
    /// values of each root on each block to `emit(root, block, values)`. `columns` are whole lanes,
    /// of which those that are not read may be empty.
    pub fn run(
        &self,
        workspace: &mut Workspace<P>,
        lane: usize,
        range: Range<usize>,
        columns: &[Lane<P>],
        mut emit: impl FnMut(&Root, Range<usize>, &[P::Pack]),
    ) {
        for segment in self.segments(lane) {
            self.run_segment(workspace, lane, segment, &range, columns, &mut emit);
        }
    }

    /// As [`Evaluation::run`], on one segment of the lane.
    pub fn run_segment(
        &self,
        workspace: &mut Workspace<P>,
        lane: usize,
        segment: &Segment,
        range: &Range<usize>,
        columns: &[Lane<P>],
        mut emit: impl FnMut(&Root, Range<usize>, &[P::Pack]),
    ) {
        let tape = &segment.tape;
        let range = range.start.max(segment.packs.start)..range.end.min(segment.packs.end);
        if tape.roots.is_empty() || range.is_empty() {
            return;
        }
        let Workspace { registers, buffers } = workspace;
        let all = self.publics.columns.iter().zip(buffers).enumerate();
        let publics: Vec<&[P::Pack]> = all
            .map(|(i, (along, buffer))| match tape.publics.contains(&i) {
                true => along.lane(self.backend, lane, &range, buffer, &self.zero),
                false => &[],
            })
            .collect();
        let step = (BLOCK / P::WIDTH).max(1);
        for start in range.clone().step_by(step) {
            let block = start..(start + step).min(range.end);
            let (columns, publics) = (cut(columns, &block), cut(&publics, &block));
            let mut emit = |root: &Root, values: &[P::Pack]| emit(root, block.clone(), values);
            tape.run(
                self.backend,
                registers,
                block.len(),
                &columns,
                &publics,
                &mut emit,
            );
        }
    }
}

/// Chooses the outputs of a run, given its first lane and the degree of each root.
type Selection<'a> = dyn Fn(usize, &[Option<usize>]) -> Vec<Output> + 'a;

/// The runs for packs of `width` elements. Not generic, so that it is not duplicated for each caller and backend.
fn compile_runs(
    program: &Program,
    scalars: &[Option<Fr>],
    roots: &[usize],
    width: usize,
    on_axis: bool,
    wanted: &Selection,
) -> Vec<LaneRun> {
    let packs = program.depth / width;
    let all = || program.publics.iter();
    let beyond = |p: &Public| match on_axis {
        true => p.extent.data().div_ceil(width),
        false => packs,
    };
    let inside = (program.sums.iter()).map(|s| program.publics[s.mask].full_lanes());
    let columns: Vec<usize> = (0..program.columns())
        .map(|k| program.lanes_of(k))
        .collect();
    let zero_from = all()
        .map(Public::first_zero_lane)
        .chain(columns.iter().copied());
    let lanes = starts(zero_from.chain(inside), program.lanes());
    let places = starts(all().map(beyond), packs);
    let segment = |first: usize, packs: Range<usize>| {
        let start = packs.start;
        let zero = |node| match node {
            Node::Column(k) => columns[k] <= first,
            Node::Public(p) => {
                let public = &program.publics[p];
                public.first_zero_lane() <= first || beyond(public) <= start
            }
            _ => false,
        };
        Segment {
            packs,
            tape: Tape::new(program, scalars, zero, roots, |d| wanted(first, d)),
        }
    };
    let stretch = |first: &usize| {
        let ends = places[1..].iter().copied().chain([packs]);
        let ranges = places.iter().zip(ends).map(|(start, end)| *start..end);
        let segments: Vec<Segment> = ranges.map(|range| segment(*first, range)).collect();
        let columns = segments.iter().flat_map(|s| s.tape.columns.iter().copied());
        let columns: BTreeSet<usize> = columns.collect();
        LaneRun {
            first: *first,
            segments,
            columns: columns.into_iter().collect(),
        }
    };
    lanes.iter().map(stretch).collect()
}

/// The numbers of the roots that are not zero, for [`Evaluation::new`].
pub fn present(degrees: &[Option<usize>]) -> Vec<usize> {
    let roots = degrees.iter().enumerate();
    roots.filter(|(_, d)| d.is_some()).map(|(r, _)| r).collect()
}

/// Zero and the `places` below `end`, in ascending order.
fn starts(places: impl Iterator<Item = usize>, end: usize) -> Vec<usize> {
    let places: BTreeSet<usize> = places.chain([0]).filter(|place| *place < end).collect();
    places.into_iter().collect()
}

/// `slices`, each cut to a range; empty ones stay empty.
pub fn cut<'a, T, S: AsRef<[T]>>(slices: &'a [S], range: &Range<usize>) -> Vec<&'a [T]> {
    let cut = |s: &'a S| s.as_ref().get(range.clone()).unwrap_or(&[]);
    slices.iter().map(cut).collect()
}
