// The count of a notebook's steps, in the words of cards, graphs and reports.
// `count_words` in zkp_nb/views/graph_words.py writes the same; tests/counts.json has cases for both.

/** Frames by state. */
export type Counts = Readonly<Record<string, number>>;

const INEXACT = ['weak', 'asserted'];
const UNLOGGED = ['pending', 'deferred', 'failed'];

/** Such as "12 steps, of which 1 is asserted; 2 pending". */
export function countWords(counts: Counts): string {
  const unlogged = present(counts, UNLOGGED).map(([state, count]) => `${grouped(count)} ${state}`);
  const outdated = counts.outdated ? [`${grouped(counts.outdated)} out of date`] : [];
  return [loggedWords(counts), ...unlogged, ...outdated].join('; ');
}

function loggedWords(counts: Counts): string {
  const inexact = present(counts, INEXACT);
  const total = inexact.reduce((sum, [, count]) => sum + count, counts.proven ?? 0);
  if (total === 0) {
    return 'No steps yet';
  }
  if (total === 1) {
    return `1 ${inexact[0]?.[0] ?? 'exact'} step`;
  }
  if (inexact.length === 0) {
    return `${grouped(total)} steps, all exact`;
  }
  const clauses = inexact.map(([state, count]) => `${grouped(count)} ${count === 1 ? 'is' : 'are'} ${state}`);
  return `${grouped(total)} steps, of which ${clauses.join(' and ')}`;
}

/** Those of some states that occur, each with its count. */
function present(counts: Counts, states: readonly string[]): [string, number][] {
  return states.flatMap(state => (counts[state] ? [[state, counts[state]]] : []));
}

function grouped(count: number): string {
  return count.toLocaleString('en-US');
}
