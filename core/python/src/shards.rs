//! The two sides of a distributed proof, as objects that Python passes messages between.
//!
//! The engine's coordinator and shard borrow their inputs for the whole proof, so each lives in a thread of its own.

use crate::pool::Pool;
use crate::{Column, CoreError, Srs, seed_of, to_python};
use pyo3::prelude::*;
use pyo3::types::PyBytes;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use zeroize::Zeroizing;
use zkp_engine::{self as engine, Error, Instance, Program, Reply, Request, Result, Task, Witness};

/// A thread that answers each input with one output. It ends when this is dropped, or after an error.
struct Conversation<I, O>(Mutex<(Sender<I>, Receiver<Result<O>>)>);

impl<I: Send + 'static, O: Send + 'static> Conversation<I, O> {
    fn start(
        work: impl FnOnce(Receiver<I>, &Sender<Result<O>>) -> Result<()> + Send + 'static,
    ) -> PyResult<Self> {
        let ((to_thread, inputs), (outputs, from_thread)) = (channel(), channel());
        std::thread::Builder::new()
            .name("zkp-shard".into())
            .spawn(move || {
                if let Err(error) = work(inputs, &outputs) {
                    // Nobody may be waiting any more.
                    let _ = outputs.send(Err(error));
                }
            })?;
        Ok(Conversation(Mutex::new((to_thread, from_thread))))
    }

    fn ask(&self, py: Python<'_>, input: I) -> PyResult<O> {
        let output = py.detach(|| {
            let ends = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            // A thread that has failed left its error.
            let _ = ends.0.send(input);
            ends.1.recv().unwrap_or(Err(Error::Interrupted))
        });
        output.map_err(to_python)
    }
}

#[pyclass(frozen, module = "zkp_nb._core")]
struct Shard {
    thread: Conversation<Request, Vec<u8>>,
    task: Arc<Task>,
}

#[pymethods]
impl Shard {
    #[new]
    fn new(
        srs: &Srs,
        program: &[u8],
        columns: Vec<Py<Column>>,
        labels: Vec<Vec<u8>>,
        seeds: Vec<Vec<u8>>,
        aux: Vec<Py<Column>>,
        threads: usize,
    ) -> PyResult<Self> {
        let program = Program::parse(program).map_err(to_python)?;
        let seeds: PyResult<Vec<_>> = Zeroizing::new(seeds).iter().map(|s| seed_of(s)).collect();
        let seeds = Zeroizing::new(seeds?);
        let (srs, task) = (srs.srs.clone(), Arc::new(Task::default()));
        let shared = task.clone();
        let thread = Conversation::start(move |requests, replies| {
            let witness = Witness {
                columns: &columns.iter().map(|c| &c.get().0).collect::<Vec<_>>(),
                labels: &labels.iter().map(Vec::as_slice).collect::<Vec<_>>(),
                seeds: &seeds,
                aux: &aux.iter().map(|c| &c.get().0).collect::<Vec<_>>(),
            };
            let pool = Pool::new(threads);
            let mut shard = pool.run(|| engine::shard(&srs, &program, witness, &shared))?;
            let served = requests.iter().try_for_each(|request| {
                let reply = pool.run(|| shard.answer(&request))?;
                replies
                    .send(Ok(reply.to_bytes()))
                    .map_err(|_| Error::Interrupted)
            });
            pool.run(move || {
                drop(shard);
                served
            })
        })?;
        Ok(Shard { thread, task })
    }

    fn answer<'py>(&self, py: Python<'py>, request: &[u8]) -> PyResult<Bound<'py, PyBytes>> {
        let request = Request::from_bytes(request).map_err(to_python)?;
        Ok(PyBytes::new(py, &self.thread.ask(py, request)?))
    }

    fn cancel(&self) {
        self.task.cancel();
    }

    #[getter]
    fn progress(&self) -> (u64, u64) {
        self.task.progress()
    }
}

#[pyclass(frozen, module = "zkp_nb._core")]
struct Coordinator(Conversation<Vec<Vec<u8>>, (bool, Vec<u8>)>);

#[pymethods]
impl Coordinator {
    #[new]
    fn new(
        srs: &Srs,
        program: &[u8],
        context: Vec<u8>,
        statement: Vec<u8>,
        part: u32,
    ) -> PyResult<Self> {
        let (srs, program) = (srs.srs.clone(), Program::parse(program).map_err(to_python)?);
        let thread = Conversation::start(move |replies: Receiver<Vec<Vec<u8>>>, outputs| {
            let instance = Instance {
                context: &context,
                statement: &statement,
                part,
            };
            let send = |done, bytes| {
                outputs
                    .send(Ok((done, bytes)))
                    .map_err(|_| Error::Interrupted)
            };
            // The first call has no replies yet.
            replies.recv().map_err(|_| Error::Interrupted)?;
            let ask = move |request: &Request| {
                send(false, request.to_bytes())?;
                let replies = replies.recv().map_err(|_| Error::Interrupted)?;
                let sum = replies
                    .iter()
                    .map(|r| Reply::from_bytes(r))
                    .reduce(|a, b| a?.plus(b?));
                sum.unwrap_or_else(|| Err(Error::Argument("no shard has replied".into())))
            };
            // Not the shared pool, which would lose a thread while this waits for replies.
            let proof = Pool::new(0)
                .run(|| engine::coordinate(&srs, &program, &instance, &Task::default(), ask))?;
            send(true, proof)
        })?;
        Ok(Coordinator(thread))
    }

    fn advance<'py>(
        &self,
        py: Python<'py>,
        replies: Vec<Vec<u8>>,
    ) -> PyResult<(bool, Bound<'py, PyBytes>)> {
        let (done, bytes) = self.0.ask(py, replies)?;
        Ok((done, PyBytes::new(py, &bytes)))
    }
}

#[pyfunction]
fn add_commitments<'py>(py: Python<'py>, parts: Vec<Vec<u8>>) -> PyResult<Bound<'py, PyBytes>> {
    let parts: Option<Vec<[u8; 32]>> = parts.iter().map(|p| p[..].try_into().ok()).collect();
    let parts = parts.ok_or_else(|| CoreError::new_err("a commitment has 32 bytes"))?;
    Ok(PyBytes::new(
        py,
        &engine::add_commitments(&parts).map_err(to_python)?,
    ))
}

#[pyfunction]
fn lanes_in_use(program: &[u8]) -> PyResult<usize> {
    Ok(Program::parse(program).map_err(to_python)?.lanes_in_use())
}

pub fn register(m: &Bound<'_, PyModule>) -> PyResult<()> {
    m.add_class::<Shard>()?;
    m.add_class::<Coordinator>()?;
    m.add_function(wrap_pyfunction!(lanes_in_use, m)?)?;
    m.add_function(wrap_pyfunction!(add_commitments, m)?)
}
