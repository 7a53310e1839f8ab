//! Runs work without the GIL, while the calling thread reports progress and checks for Ctrl-C.

use crate::pool::Pool;
use crate::{Interrupted, to_python};
use pyo3::prelude::*;
use std::sync::mpsc;
use std::time::Duration;
use zkp_engine::{Error, Result, Task};

/// Time between two checks for signals and progress.
const INTERVAL: Duration = Duration::from_millis(100);

/// Runs `work` on the threads of a pool with the GIL released. Calls `progress(done, total)` at most
/// ten times a second, and once at the end; its exceptions and Ctrl-C stop the work.
pub fn run_with_progress<T: Send>(
    py: Python<'_>,
    pool: &Pool,
    progress: Option<Bound<'_, PyAny>>,
    work: impl FnOnce(&Task) -> Result<T> + Send,
) -> PyResult<T> {
    let mut value = None;
    let job = |task: &Task| {
        value = Some(work(task)?);
        Ok(())
    };
    run_job(py, pool, progress, Box::new(job))?;
    Ok(value.expect("the job has succeeded"))
}

/// A trait object, so that the thread and the channel are not compiled for each caller.
type Job<'a> = Box<dyn FnOnce(&Task) -> Result<()> + Send + 'a>;

fn run_job(
    py: Python<'_>,
    pool: &Pool,
    progress: Option<Bound<'_, PyAny>>,
    work: Job<'_>,
) -> PyResult<()> {
    let progress = progress.map(Bound::unbind);
    let task = Task::default();
    #[cfg(target_os = "linux")]
    let _reuse = crate::ALLOCATOR.reuse();
    let (result, stop) = py.detach(|| {
        std::thread::scope(|scope| {
            let (sender, receiver) = mpsc::channel();
            let worker = &task;
            let spawned = std::thread::Builder::new()
                .name("zkp-core".into())
                .spawn_scoped(scope, move || {
                    // The receiver lives until the scope ends.
                    let _ = sender.send(pool.run(|| work(worker)));
                });
            if spawned.is_err() {
                let failed = Error::Setup("the operating system gives no further thread".into());
                return (Err(failed), None);
            }
            let (mut last, mut stop) = ((0, 0), None);
            let result = loop {
                match receiver.recv_timeout(INTERVAL) {
                    Ok(result) => break result,
                    Err(mpsc::RecvTimeoutError::Disconnected) => break Err(Error::Interrupted),
                    Err(mpsc::RecvTimeoutError::Timeout) => {}
                }
                if stop.is_none() {
                    stop = Python::attach(|py| look(py, &progress, &task, &mut last)).err();
                    if stop.is_some() {
                        task.cancel();
                    }
                }
            };
            (result, stop)
        })
    });
    if let Some(cause) = stop {
        let stopped = Interrupted::new_err("the work was stopped");
        stopped.set_cause(py, Some(cause));
        return Err(stopped);
    }
    result.map_err(to_python)?;
    let (_, total) = task.progress();
    if let Some(callback) = progress.filter(|_| total > 0) {
        callback.call1(py, (total, total)).map_err(|cause| {
            let stopped = Interrupted::new_err("the work was stopped");
            stopped.set_cause(py, Some(cause));
            stopped
        })?;
    }
    Ok(())
}

fn look(
    py: Python<'_>,
    progress: &Option<Py<PyAny>>,
    task: &Task,
    last: &mut (u64, u64),
) -> PyResult<()> {
    py.check_signals()?;
    let now = task.progress();
    if let (Some(callback), true) = (progress, now != *last && now.1 > 0) {
        callback.call1(py, now)?;
        *last = now;
    }
    Ok(())
}
