"""The verifier of the argument (argument.md, section 6), step by step."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Generic

from zkp_nb.errors import ProofRejected
from zkp_nb.verification.verifiers.reference.encodings import (
    Proof,
    VerificationKey,
    decode_key,
    decode_point,
    decode_proof,
    u32,
)
from zkp_nb.verification.verifiers.reference.field import ORDER, axis_points, inverse, powers
from zkp_nb.verification.verifiers.reference.group import Bn254, Group, Left, Right
from zkp_nb.verification.verifiers.reference.program import Program, read
from zkp_nb.verification.verifiers.reference.public import PublicColumns
from zkp_nb.verification.verifiers.reference.transcript import Transcript


def verify(
    verification_key: bytes,
    program: object,
    context: bytes,
    statement: bytes,
    part: int,
    commitments: Sequence[bytes],
    proof: bytes,
) -> None:
    """Check one proof in plain Python, in a few tenths of a second.

    Args:
        verification_key: its encoding; `srs_id` is taken from it.
        program: a `zkp_nb.circuits` program, its JSON, or the JSON's dictionary.
        context: the ledger id in UTF-8.
        statement: the statement's canonical JSON. It must fix the commitments (it names its tables by
            the hash of their records): they are not absorbed by themselves.
        part: the number of the program in the statement, from 0.
        commitments: 32 bytes each, in the order of the program's `commitments`.
        proof: the bytes of section 7.

    Raises:
        ProofRejected: it does not verify; `what` names the check.
    """
    key = decode_key(bytes(verification_key))
    Verification(Bn254(), key).run(program, context, statement, part, commitments, proof)


class Verification(Generic[Left, Right]):
    """The checks over any pairing group; the tests replace individual methods with faulty ones."""

    def __init__(self, group: Group[Left, Right], key: VerificationKey[Right]) -> None:
        self.group = group
        self.key = key

    def run(
        self,
        program: object,
        context: bytes,
        statement: bytes,
        part: int,
        commitments: Sequence[bytes],
        proof: bytes,
    ) -> None:
        """See `verify`."""
        read_program = read(program, lanes=self.key.lanes)
        if not 0 <= part < 2**32:
            raise ProofRejected("The part is not a number of 32 bits.")
        if len(commitments) != read_program.commitments:
            raise ProofRejected(
                "The number of commitments is not that of the program.",
                why=f"{len(commitments)} were given, {read_program.commitments} are needed.",
            )
        columns = [decode_point(self.group, c, "a commitment") for c in commitments]
        sent = decode_proof(
            self.group,
            proof,
            operands=len(read_program.operands),
            aux=read_program.aux,
            helpers=read_program.helpers,
            opened=len(read_program.opened_columns),
        )
        challenges = self.derive_challenges(read_program, context, statement, part, sent)
        self.check_challenges(read_program, challenges)
        self.check(read_program, columns, sent, challenges)

    def transcript(self) -> Transcript:
        """A fresh transcript."""
        return Transcript()

    def derive_challenges(
        self, program: Program, context: bytes, statement: bytes, part: int, sent: Proof[Left]
    ) -> dict[str, int]:
        """Replays steps 0 to 10 of the transcript; the challenges of step 1 have keys such as "step 1, 0"."""
        transcript = self.transcript()
        drawn: dict[str, int] = {}

        def absorb(*names: str) -> None:
            for name in names:
                for item in sent.sent[name]:
                    transcript.absorb(name, item)

        def draw(*names: str) -> None:
            for name in names:
                drawn[name] = transcript.challenge(name)

        transcript.absorb("protocol", b"zkp-grid/1")  # step 0
        transcript.absorb("curve", b"bn254")
        transcript.absorb("lanes", u32(program.lanes))
        transcript.absorb("depth", u32(program.depth))
        transcript.absorb("srs", self.key.srs_id)
        transcript.absorb("context", context)
        transcript.absorb("statement", statement)
        transcript.absorb("part", u32(part))
        absorb("aux")  # step 1
        for i, label in enumerate(program.challenges):
            drawn[f"step 1, {i}"] = transcript.challenge(label)
        absorb("helper", "blind", "mask")  # step 2
        draw("chi", "sigma", "theta")
        absorb("R")  # step 3
        draw("lambda")
        absorb("Q")  # step 4
        draw("beta")
        absorb("c", "R'", "Q'")  # step 5
        draw("beta'")
        absorb("y")  # step 6
        draw("rho")
        absorb("F", "q")  # step 7
        draw("mu")
        absorb("P~")  # step 8
        draw("zeta")
        absorb("p")  # step 9
        absorb("W")  # step 10
        draw("z")
        absorb("W'")
        draw("xi")
        return drawn

    def check_challenges(self, program: Program, ch: dict[str, int]) -> None:
        """Rejects the challenges for which the checks would be undefined (section 6, "The verifier rejects")."""
        size = max(program.depth, self.key.lanes)
        for name in ("beta", "beta'", "zeta"):
            if pow(ch[name], size, ORDER) == 1:
                raise ProofRejected(f"The challenge {name} lies on the grid.")
        if ch["zeta"] == 0:
            raise ProofRejected("The challenge zeta is zero.")
        if ch["beta'"] == ch["sigma"]:
            raise ProofRejected("The challenges beta' and sigma are equal.")
        points = [ch["beta"], ch["beta'"], ch["zeta"], inverse(ch["zeta"])]
        if len(set(points)) != 4:
            raise ProofRejected("Two of the opening points are equal.")
        if ch["z"] in points:
            raise ProofRejected("The challenge z is an opening point.")

    def mask_weight(self, program: Program, chi: int) -> int:
        """`x = chi^L`: the first power that no sum uses."""
        return pow(chi, len(program.sums), ORDER)

    def public_values(self, program: Program, ch: dict[str, int]) -> list[int]:
        """The public columns at `(beta, beta')`."""
        columns = PublicColumns(program.depth, program.lanes, ch["beta"], ch["beta'"])
        bases = program.bases([ch[f"step 1, {i}"] for i in range(len(program.challenges))])
        return [columns.value(column, bases) for column in program.public]

    def linearize(
        self, program: Program, y: Sequence[int], ch: dict[str, int], constraints: int
    ) -> tuple[list[int], int, list[int]]:
        """The node values with linear columns set to 0, `eta_0`, and `eta_k` for each column (0 for opened
        columns).

        Args:
            constraints: the factor by which all constraints are multiplied.
        """
        columns = [0] * program.columns
        for k, value in zip(program.opened_columns, y, strict=True):
            columns[k] = value
        first_aux, first_helper = len(program.operands), len(program.operands) + program.aux
        public = self.public_values(program, ch)
        values = program.evaluate(
            [ch[f"step 1, {i}"] for i in range(len(program.challenges))],
            {
                "op": columns[:first_aux],
                "aux": columns[first_aux:first_helper],
                "h": columns[first_helper:],
                "pub": public,
            },
        )
        weights: dict[int, int] = {}
        chis, thetas = powers(ch["chi"], len(program.sums)), powers(ch["theta"], len(program.constraints))
        for k, s in zip(chis, program.sums, strict=True):
            weights[s.expr] = weights.get(s.expr, 0) + k * public[s.mask]
        for k, node in zip(thetas, program.constraints, strict=True):
            weights[node] = weights.get(node, 0) + k * constraints
        constant = sum(weight * values[node] for node, weight in weights.items())
        return values, constant, program.linear_coefficients(values, weights)

    def check(
        self, program: Program, commitments: Sequence[Left], sent: Proof[Left], ch: dict[str, int]
    ) -> None:
        """The openings of step 10 and the pairing equation."""
        A, B = program.depth, program.lanes
        d = max(A, B)
        beta, beta_, lam, zeta = ch["beta"], ch["beta'"], ch["lambda"], ch["zeta"]
        mu, rho, z, xi = ch["mu"], ch["rho"], ch["z"], ch["xi"]

        first_aux = len(program.operands)
        # Step 5: E(beta') = eta_0 + sum of eta_k p_k(beta') over the linear columns.
        Z_A, Z_B = pow(beta, A, ORDER) - 1, pow(beta_, B, ORDER) - 1
        Z_blind = 1
        for a in axis_points(A)[A - 3 :]:
            Z_blind = Z_blind * (beta - a) % ORDER
        Z_data = Z_A * inverse(Z_blind)
        sigma = ch["sigma"]
        u = (pow(beta_, B, ORDER) - pow(sigma, B, ORDER)) * inverse(beta_ - sigma)
        values, constant, factors = self.linearize(program, sent.y, ch, lam * Z_blind * u % ORDER)
        chi_powers = powers(ch["chi"], len(program.sums))
        S = sum(k * values[s.value] for k, s in zip(chi_powers, program.sums, strict=True))
        x = self.mask_weight(program, ch["chi"])

        # Step 7: the weights of the columns in f*.
        *rhos, last = powers(rho, len(sent.y) + 1)
        weights = [last * factor % ORDER for factor in factors]
        for k, power in zip(program.opened_columns, rhos, strict=True):
            weights[k] = power
        opened = sum(k * y for k, y in zip(rhos, sent.y, strict=True))

        # Step 10: the openings O_t as (terms over the proof's points, point, value).
        point = sent.points
        openings: list[tuple[list[tuple[int, Left]], int, int]] = [
            ([(beta, point["R"]), (Z_A, point["Q"]), (-x, point["mask"])], beta, sent.c - S * inverse(A)),
            (
                [(1, point["F"]), (-last * beta_, point["R'"]), (-last * Z_B, point["Q'"])],
                beta_,
                opened + last * (sent.c * inverse(B) - constant),
            ),
            (
                [
                    (pow(zeta, d - B, ORDER), point["F"]),
                    (mu * pow(zeta, d - B + 1, ORDER), point["R'"]),
                    (mu * mu * pow(zeta, d - A + 1, ORDER), point["R"]),
                ],
                zeta,
                sent.p,
            ),
            ([(1, point["P~"])], inverse(zeta), sent.p * inverse(pow(zeta, d - 1, ORDER))),
        ]
        opening_weights = self.opening_weights([at for _, at, _ in openings], z)
        Z_S = product([z - s for s in (beta, beta_, zeta, inverse(zeta))])

        # C*, E* and O* + z W', each as terms over points.
        C: list[tuple[int, Left]] = [
            (k * values[coefficient], commitments[number])
            for k, terms in zip(weights, program.operands, strict=False)
            for coefficient, number in terms
        ]
        C += zip(weights[first_aux:], sent.aux + sent.helpers, strict=True)
        E_star = list(zip(weights[:first_aux], sent.blinds, strict=True))
        O_star: list[tuple[int, Left]] = [(-Z_S, point["W"]), (z, point["W'"])]
        for weight, (terms, _, value) in zip(opening_weights, openings, strict=True):
            O_star += [(weight * k, element) for k, element in terms]
            O_star.append((-weight * value, self.group.generator))
        combine = self.group.combine
        holds = self.group.product_is_one(
            [
                (
                    combine([*C, (beta, point["q"]), *((xi * k % ORDER, e) for k, e in O_star)]),
                    self.group.generator2,
                ),
                (combine([*E_star, (-inverse(Z_data), point["F"])]), self.key.fold(A, B)),
                (combine([(-1, point["q"])]), self.key.tau_lanes),
                (combine([(-xi, point["W'"])]), self.key.tau),
            ]
        )
        if not holds:
            raise ProofRejected("The pairing equation does not hold.")

    def opening_weights(self, points: Sequence[int], z: int) -> list[int]:
        """`Z_{S\\t}(z)` for the four openings."""
        return [product([z - s for s in points if s != at]) for at in points]


def product(factors: Sequence[int]) -> int:
    """Their product in F."""
    result = 1
    for factor in factors:
        result = result * factor % ORDER
    return result
