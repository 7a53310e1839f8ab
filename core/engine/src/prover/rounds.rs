//! A shard's side of a proof: it answers each round once, in order.
//!
//! Its blinding hides the cells at one set of challenges only. So there is no way to repeat a round or to restore a
//! shard: after a failure the proof starts again with new shards, which draw new blinding.

use super::grid::GridColumn;
use super::messages::{Reply, Request, Round, malformed};
use super::shard::Shard;
use super::{Witness, backend_for, unlucky};
use crate::domain::BLINDING;
use crate::error::{Result, argument};
use crate::parallel;
use crate::program::Program;
use crate::srs::Srs;
use crate::task::Task;
use ark_ff::AdditiveGroup;
use zkp_kernels::{FieldBackend, Fr, on_backend};

/// Answers the requests of [`super::coordinate`].
pub trait Answer: Send {
    /// # Errors
    /// Those of [`super::prove`]; [`crate::Error::Argument`] for a round that is repeated or out of order.
    fn answer(&mut self, request: &Request) -> Result<Reply>;
}

/// The shard of a proof for all lanes, or for those of a [restricted](Srs::restricted) setup.
///
/// # Errors
/// [`crate::Error::Argument`] where the witness does not fit the program and the lanes, [`crate::Error::Setup`].
pub fn shard<'a>(
    srs: &Srs,
    program: &'a Program,
    witness: Witness<'a>,
    task: &'a Task,
) -> Result<Box<dyn Answer + 'a>> {
    on_backend!(backend_for(program.depth), backend => Rounds::start(Shard::new(backend, srs, program, task)?, witness))
}

/// A shard, and what it keeps from one round to the next.
struct Rounds<'a, P> {
    shard: Shard<'a, P>,
    witness: Witness<'a>,
    /// The number of rounds that were begun.
    begun: usize,
    grid: Vec<GridColumn<'a>>,
    scalars: Vec<Option<Fr>>,
    chis: Vec<Fr>,
    beta: Fr,
    folded: Vec<Vec<Fr>>,
}

impl<'a, P: FieldBackend> Rounds<'a, P> {
    fn start(shard: Shard<'a, P>, witness: Witness<'a>) -> Result<Box<dyn Answer + 'a>> {
        shard.check(&witness)?;
        shard.announce(&witness);
        Ok(Box::new(Rounds {
            shard,
            witness,
            begun: 0,
            grid: Vec::new(),
            scalars: Vec::new(),
            chis: Vec::new(),
            beta: Fr::ZERO,
            folded: Vec::new(),
        }))
    }

    fn begin(&mut self, request: &Request) -> Result<()> {
        let program = self.shard.program;
        let scalars = match request.round {
            Round::Aux | Round::Check => 0,
            Round::Helpers => program.challenges.len(),
            Round::Sums | Round::OtherSums => program.sums.len(),
            Round::Cosets => 2,
            Round::Fold => 1,
            Round::FoldQuotient => program.columns(),
        };
        if request.scalars.len() != scalars {
            return Err(malformed());
        }
        let (allowed, next) = match request.round {
            // No proof follows these.
            Round::OtherSums | Round::Check => (self.begun > Round::Sums as usize, usize::MAX),
            round => (self.begun == round as usize, round as usize + 1),
        };
        if !allowed {
            return argument("a shard answers each round once, in order");
        }
        self.begun = next;
        Ok(())
    }
}

impl<P: FieldBackend> Answer for Rounds<'_, P> {
    fn answer(&mut self, request: &Request) -> Result<Reply> {
        self.begin(request)?;
        let (shard, given) = (&self.shard, &request.scalars);
        match request.round {
            Round::Aux => {
                let points;
                (points, self.grid) = shard.aux(&self.witness)?.into_iter().unzip();
                Ok(Reply::of(points))
            }
            Round::Helpers => {
                self.scalars = shard.program.scalars(given)?;
                let operands = shard.operands(&self.witness, &self.scalars)?;
                let (operands, blinds): (Vec<_>, Vec<_>) = operands.into_iter().unzip();
                self.grid.splice(0..0, operands);
                let mut reply = Reply::of(shard.helpers(&mut self.grid, &self.scalars)?);
                for (k, e) in blinds.iter().enumerate() {
                    reply.put_by_lane(k, BLINDING, &shard.numbers, e);
                }
                Ok(reply)
            }
            Round::Sums | Round::OtherSums => {
                self.chis.clone_from(given);
                shard.sum_on_grid(&self.grid, &self.scalars, given)
            }
            Round::Cosets => {
                shard.sum_on_cosets(&self.grid, &self.scalars, &self.chis, given[0], given[1])
            }
            Round::Fold => {
                self.beta = given[0];
                let lagrange = shard
                    .domains
                    .depth
                    .lagrange(self.beta)
                    .ok_or_else(unlucky)?;
                self.folded = shard.fold(&self.grid, &lagrange)?;
                let mut reply = Reply::default();
                for (k, (column, values)) in self.grid.iter().zip(&self.folded).enumerate() {
                    reply.put_by_lane(k, 1, &shard.numbers, &values[..column.lanes()]);
                }
                Ok(reply)
            }
            Round::FoldQuotient => {
                let q = shard.fold_quotient(
                    &self.witness,
                    &self.scalars,
                    &self.grid,
                    &self.folded,
                    given,
                    self.beta,
                );
                Ok(Reply::of(vec![q?]))
            }
            Round::Check => shard
                .check_constraints(&self.grid, &self.scalars)
                .map(|()| Reply::default()),
        }
    }
}

impl<P> Drop for Rounds<'_, P> {
    fn drop(&mut self) {
        // Zeroising the columns takes a while.
        parallel::for_each(self.grid.drain(..), drop);
    }
}
