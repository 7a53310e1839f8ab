// The curve arithmetic of the verifier, by mcl in WebAssembly. Python decodes each point, checks that it is on its
// curve, and applies all rules. Numbers are in hex, as `CompiledArithmetic` in arithmetic.py writes them.

const MAX_TERMS = 512; // of one call, since mcl copies them to its stack

/** Returns the operations. `onEquation` is called after each product of pairings. */
export async function arithmetic(mcl, onEquation) {
  await mcl.init(mcl.BN_SNARK1); // mcl's own "BN254" is another curve
  mcl.verifyOrderG2(false); // Python asks once for each point, and not at each use.
  const read = (Type, text) => {
    const value = new Type();
    value.setStr(text, 16);
    return value;
  };
  const point = (Type, coordinates) => read(Type, `1 ${coordinates}`);
  const fields = (lines) => lines.split("\n").map((line) => line.split(","));

  return {
    // "" if there is none.
    square_root(square) {
      const [exists, root] = mcl.squareRoot(read(mcl.Fp, square));
      return exists ? root.getStr(16) : "";
    },
    is_in_subgroup: (coordinates) => point(mcl.G2, coordinates).isValidOrder(),
    // Each line is "scalar,x y". The sum is "x y", or "" for the identity.
    sum_of_multiples(lines) {
      const terms = fields(lines);
      let sum = new mcl.G1();
      while (terms.length > 0) {
        const some = terms.splice(0, MAX_TERMS);
        const points = some.map(([, coordinates]) => point(mcl.G1, coordinates));
        const scalars = some.map(([scalar]) => read(mcl.Fr, scalar));
        sum = mcl.add(sum, mcl.mulVec(points, scalars));
      }
      return sum.isZero() ? "" : sum.getStr(16).slice("1 ".length);
    },
    // Each line is "x y,x xi y yi": a point of G1 and one of G2.
    product_is_one(lines) {
      const loops = fields(lines).map(([left, right]) => mcl.millerLoop(point(mcl.G1, left), point(mcl.G2, right)));
      const isOne = mcl.finalExp(loops.reduce((product, loop) => mcl.mul(product, loop))).isOne();
      onEquation();
      return isOne;
    },
  };
}
