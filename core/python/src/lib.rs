//! The Python module `zkp_nb._core`: programs and cells in, bytes out.

mod bases;
mod cells;
mod ceremony;
mod pool;
mod progress;
mod shards;
mod vectors;

use pool::Pool;
use progress::run_with_progress;
use pyo3::create_exception;
use pyo3::exceptions::PyException;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use pyo3::types::PyBytes;
use std::path::PathBuf;
use std::sync::Arc;
use zeroize::Zeroizing;
use zkp_engine::{self as engine, Claim, Error, Instance, Program, VerificationKey, Witness};

#[cfg(target_os = "linux")]
#[global_allocator]
static ALLOCATOR: zkp_kernels::ReusingAllocator = zkp_kernels::ReusingAllocator::new();

create_exception!(
    zkp_nb._core,
    Rejected,
    PyException,
    "A proof does not verify; the text names the check that refused it."
);
create_exception!(
    zkp_nb._core,
    Interrupted,
    PyException,
    "The progress callback or Ctrl-C stopped the work."
);
create_exception!(
    zkp_nb._core,
    CoreError,
    PyException,
    "A bad argument, a damaged set-up file, or cells that do not satisfy the program."
);

fn to_python(error: Error) -> PyErr {
    match error {
        Error::Rejected(_) => Rejected::new_err(error.to_string()),
        Error::Interrupted => Interrupted::new_err("the work was stopped"),
        Error::Argument(_) | Error::Setup(_) | Error::StatementFalse(_) => {
            CoreError::new_err(error.to_string())
        }
    }
}

fn seed_of(bytes: &[u8]) -> PyResult<[u8; 32]> {
    let seed = bytes.try_into();
    seed.map_err(|_| CoreError::new_err("a seed has 32 bytes"))
}

/// The prover's part of a setup.
#[pyclass(frozen, module = "zkp_nb._core")]
struct Srs {
    srs: Arc<engine::Srs>,
}

#[pymethods]
impl Srs {
    #[staticmethod]
    fn dev(py: Python<'_>, folder: PathBuf) -> PyResult<Self> {
        let srs = py.detach(|| engine::Srs::dev(&folder));
        Ok(Srs {
            srs: Arc::new(srs.map_err(to_python)?),
        })
    }

    #[staticmethod]
    fn installed(py: Python<'_>, folder: PathBuf) -> PyResult<Self> {
        let srs = py.detach(|| engine::Srs::installed(&folder));
        Ok(Srs {
            srs: Arc::new(srs.map_err(to_python)?),
        })
    }

    #[pyo3(signature = (depth, lanes, progress=None))]
    fn prepare(
        &self,
        py: Python<'_>,
        depth: usize,
        lanes: usize,
        progress: Option<Bound<'_, PyAny>>,
    ) -> PyResult<()> {
        run_with_progress(py, &pool::ALL, progress, |task| {
            self.srs.prepare(depth, lanes, task)
        })
    }

    #[pyo3(signature = (lanes=None))]
    fn is_intact(&self, py: Python<'_>, lanes: Option<usize>) -> bool {
        py.detach(|| match lanes {
            Some(lanes) => self.srs.is_intact_for(lanes),
            None => self.srs.is_intact(),
        })
    }

    #[getter]
    fn held_lanes(&self) -> usize {
        self.srs.held_lanes()
    }

    fn restricted(&self, lanes: Vec<usize>) -> PyResult<Self> {
        let srs = Arc::new(self.srs.restricted(lanes).map_err(to_python)?);
        Ok(Srs { srs })
    }

    /// Each file with its first lane and the lane after its last.
    #[pyo3(signature = (depth, lanes, progress=None))]
    fn grid_files(
        &self,
        py: Python<'_>,
        depth: usize,
        lanes: usize,
        progress: Option<Bound<'_, PyAny>>,
    ) -> PyResult<Vec<(PathBuf, usize, usize)>> {
        let files = run_with_progress(py, &pool::ALL, progress, |task| {
            self.srs.grid_files(depth, lanes, task)
        })?;
        Ok(files
            .into_iter()
            .map(|(path, lanes)| (path, lanes.start, lanes.end))
            .collect())
    }

    /// Each file with its first lane and the lane after its last.
    fn lacking(&self, depth: usize, lanes: usize) -> PyResult<Vec<(PathBuf, usize, usize)>> {
        let files = self.srs.lacking(depth, lanes).map_err(to_python)?;
        Ok(files
            .into_iter()
            .map(|(path, lanes)| (path, lanes.start, lanes.end))
            .collect())
    }

    fn first_points<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyBytes>> {
        let bytes = run_with_progress(py, &pool::ALL, None, |task| {
            engine::ceremony::first_points(&self.srs, task)
        })?;
        Ok(PyBytes::new(py, &bytes))
    }

    fn lane_points<'py>(
        &self,
        py: Python<'py>,
        depth: usize,
        start: usize,
        end: usize,
    ) -> PyResult<Bound<'py, PyBytes>> {
        let bytes = run_with_progress(py, &pool::ALL, None, |task| {
            engine::ceremony::lane_points(&self.srs, depth, start..end, task)
        })?;
        Ok(PyBytes::new(py, &bytes))
    }

    #[staticmethod]
    #[pyo3(signature = (verification_key, points, folder, progress=None))]
    fn install_first_points(
        py: Python<'_>,
        verification_key: &[u8],
        points: &[u8],
        folder: PathBuf,
        progress: Option<Bound<'_, PyAny>>,
    ) -> PyResult<Self> {
        let srs = run_with_progress(py, &pool::ALL, progress, |task| {
            engine::ceremony::install_first_points(verification_key, points, &folder, task)
        })?;
        Ok(Srs { srs: srs.into() })
    }

    /// Lanes and depths.
    #[getter]
    fn grids(&self) -> (usize, Vec<usize>) {
        self.srs.key().shapes.grids()
    }

    #[getter]
    fn srs_id<'py>(&self, py: Python<'py>) -> Bound<'py, PyBytes> {
        PyBytes::new(py, self.srs.id())
    }

    #[getter]
    fn verification_key<'py>(&self, py: Python<'py>) -> Bound<'py, PyBytes> {
        PyBytes::new(py, self.srs.key().bytes())
    }
}

/// Cells of one column, held natively.
#[pyclass(frozen, module = "zkp_nb._core")]
struct Column(engine::Column);

#[pymethods]
impl Column {
    #[new]
    #[pyo3(signature = (cells, codes=None))]
    fn new(
        cells: &Bound<'_, PyAny>,
        codes: Option<numpy::PyReadonlyArray1<'_, u16>>,
    ) -> PyResult<Self> {
        let mut cells = cells::from_numpy(cells)?;
        if let Some(codes) = codes {
            cells = cells.at_codes(codes.as_slice()?).map_err(to_python)?;
        }
        Ok(Column(engine::Column::new(cells).map_err(to_python)?))
    }

    #[getter]
    fn rows(&self) -> usize {
        self.0.rows()
    }

    fn __repr__(&self) -> String {
        format!("<Column of {} rows>", self.0.rows())
    }
}

#[pyfunction]
#[pyo3(signature = (srs, depth, columns, labels, seed, progress=None, threads=0))]
#[allow(clippy::too_many_arguments)]
fn commit<'py>(
    py: Python<'py>,
    srs: &Srs,
    depth: usize,
    columns: Vec<Py<Column>>,
    labels: Vec<Vec<u8>>,
    seed: &[u8],
    progress: Option<Bound<'_, PyAny>>,
    threads: usize,
) -> PyResult<Vec<Bound<'py, PyBytes>>> {
    let seed = Zeroizing::new(seed_of(seed)?);
    let columns: Vec<&engine::Column> = columns.iter().map(|c| &c.get().0).collect();
    let labels: Vec<&[u8]> = labels.iter().map(Vec::as_slice).collect();
    let some = Pool::new(threads);
    let pool = if threads == 0 { &pool::ALL } else { &some };
    let points = run_with_progress(py, pool, progress, |task| {
        engine::commit(&srs.srs, depth, &columns, &labels, &seed, task)
    })?;
    Ok(points.iter().map(|p| PyBytes::new(py, p)).collect())
}

#[pyfunction]
#[pyo3(signature = (srs, program, context, statement, part, columns, labels, seeds, aux, alone=false, progress=None))]
#[allow(clippy::too_many_arguments)]
fn prove<'py>(
    py: Python<'py>,
    srs: &Srs,
    program: &[u8],
    context: &[u8],
    statement: &[u8],
    part: u32,
    columns: Vec<Py<Column>>,
    labels: Vec<Vec<u8>>,
    seeds: Vec<Vec<u8>>,
    aux: Vec<Py<Column>>,
    alone: bool,
    progress: Option<Bound<'_, PyAny>>,
) -> PyResult<Bound<'py, PyBytes>> {
    let program = Program::parse(program).map_err(to_python)?;
    let own = Zeroizing::new(seeds);
    let seeds = own.iter().map(|s| seed_of(s)).collect::<PyResult<Vec<_>>>();
    let seeds = Zeroizing::new(seeds?);
    let columns: Vec<&engine::Column> = columns.iter().map(|c| &c.get().0).collect();
    let aux: Vec<&engine::Column> = aux.iter().map(|c| &c.get().0).collect();
    let labels: Vec<&[u8]> = labels.iter().map(Vec::as_slice).collect();
    let witness = Witness {
        columns: &columns,
        labels: &labels,
        seeds: &seeds,
        aux: &aux,
    };
    let instance = Instance {
        context,
        statement,
        part,
    };
    let one = Pool::new(1);
    let pool = if alone { &one } else { &pool::ALL };
    let proof = run_with_progress(py, pool, progress, |task| {
        engine::prove(&srs.srs, &program, &instance, &witness, task)
    })?;
    Ok(PyBytes::new(py, &proof))
}

#[pyfunction]
fn cache_depth_sums(
    py: Python<'_>,
    srs: &Srs,
    depth: usize,
    columns: Vec<Py<Column>>,
) -> PyResult<()> {
    let columns: Vec<&engine::Column> = columns.iter().map(|c| &c.get().0).collect();
    run_with_progress(py, &pool::ALL, None, |task| {
        engine::cache_depth_sums(&srs.srs, depth, &columns, task)
    })
}

/// Part, program, commitments, proof.
type PyClaim = (u32, PyBackedBytes, Vec<PyBackedBytes>, PyBackedBytes);

#[pyfunction]
fn verify(
    py: Python<'_>,
    verification_key: &[u8],
    context: &[u8],
    statement: &[u8],
    claims: Vec<PyClaim>,
) -> PyResult<()> {
    let read = |(_, program, commitments, _): &PyClaim| {
        let program = Program::parse(program)?;
        let points = commitments.iter().map(|c| c[..].try_into().ok());
        let points = points.collect::<Option<Vec<[u8; 32]>>>().ok_or_else(|| {
            Error::Rejected("a commitment is not the encoding of a point of the curve".into())
        })?;
        Ok((program, points))
    };
    let verdict = py.detach(|| {
        pool::here(|| {
            let key = VerificationKey::cached(verification_key)?;
            let read = claims.iter().map(read).collect::<Result<Vec<_>, _>>()?;
            let claims: Vec<Claim> = (claims.iter().zip(&read))
                .map(|((part, _, _, proof), (program, commitments))| Claim {
                    program,
                    instance: Instance {
                        context,
                        statement,
                        part: *part,
                    },
                    commitments,
                    proof,
                })
                .collect();
            engine::verify_all(&key, &claims)
        })
    });
    verdict.flatten().map_err(to_python)
}

/// Depth, columns, labels, seed, commitments, and the context that the opening is bound to.
type PyTable = (
    usize,
    Vec<Py<Column>>,
    Vec<Vec<u8>>,
    PyBackedBytes,
    Vec<PyBackedBytes>,
    PyBackedBytes,
);

fn with_table<T>(
    table: &PyTable,
    work: impl FnOnce(&engine::OpenedTable) -> PyResult<T>,
) -> PyResult<T> {
    let (depth, columns, labels, seed, commitments, context) = table;
    let commitments: Option<Vec<[u8; 32]>> =
        commitments.iter().map(|c| c[..].try_into().ok()).collect();
    work(&engine::OpenedTable {
        depth: *depth,
        columns: &columns.iter().map(|c| &c.get().0).collect::<Vec<_>>(),
        labels: &labels.iter().map(Vec::as_slice).collect::<Vec<_>>(),
        seed: &Zeroizing::new(seed_of(seed)?),
        commitments: &commitments.ok_or_else(|| CoreError::new_err("a commitment has 32 bytes"))?,
        context,
    })
}

#[pyfunction]
#[pyo3(signature = (srs, table, progress=None))]
fn open_table<'py>(
    py: Python<'py>,
    srs: &Srs,
    table: PyTable,
    progress: Option<Bound<'_, PyAny>>,
) -> PyResult<Bound<'py, PyBytes>> {
    let opening = with_table(&table, |table| {
        run_with_progress(py, &pool::ALL, progress, |task| {
            engine::open_table(&srs.srs, table, task)
        })
    })?;
    Ok(PyBytes::new(py, &opening))
}

#[pyfunction]
fn check_table(
    py: Python<'_>,
    verification_key: &[u8],
    table: PyTable,
    opening: &[u8],
) -> PyResult<()> {
    with_table(&table, |table| {
        run_with_progress(py, &pool::ALL, None, |_| {
            let key = VerificationKey::cached(verification_key)?;
            engine::check_table(&key, table, opening)
        })
    })
}

#[pyfunction]
fn kernels() -> &'static str {
    zkp_kernels::detect().name()
}

// PyO3 would otherwise declare the module safe without the GIL, which no test has checked.
#[pymodule(gil_used = true)]
fn _core(m: &Bound<'_, PyModule>) -> PyResult<()> {
    let py = m.py();
    m.add("Rejected", py.get_type::<Rejected>())?;
    m.add("Interrupted", py.get_type::<Interrupted>())?;
    m.add("CoreError", py.get_type::<CoreError>())?;
    m.add_class::<Srs>()?;
    m.add_class::<Column>()?;
    m.add_function(wrap_pyfunction!(commit, m)?)?;
    m.add_function(wrap_pyfunction!(prove, m)?)?;
    m.add_function(wrap_pyfunction!(cache_depth_sums, m)?)?;
    m.add_function(wrap_pyfunction!(verify, m)?)?;
    m.add_function(wrap_pyfunction!(open_table, m)?)?;
    m.add_function(wrap_pyfunction!(check_table, m)?)?;
    m.add_function(wrap_pyfunction!(kernels, m)?)?;
    m.add_class::<bases::Bases>()?;
    ceremony::register(m)?;
    shards::register(m)?;
    vectors::register(m)
}
