/**
 * Minimizes a failing input with the ddmin algorithm.
 * Source: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 28(2), 2002.
 */

/**
 * Removes elements from a failing input as long as the input still fails. The remaining elements keep their order.
 * Unless shrinking stops early, the result is 1-minimal: removing any single element makes it pass.
 * @param parts An input that is known to fail. The empty input is assumed to pass.
 * @param stillFails Tests a candidate. Calls never overlap, and no candidate is tested twice.
 * @param enough Called before each candidate is tested. Return true to stop early with the current result.
 * @throws Any error from `stillFails`.
 */
export async function shrink<T>(
  parts: readonly T[],
  stillFails: (candidate: readonly T[]) => Promise<boolean>,
  enough: () => boolean = () => false,
): Promise<readonly T[]> {
  const known = new Map<string, boolean>([['', false]]);
  /** Converts a list of indices to the corresponding elements of `parts`. */
  const partsAt = (candidate: readonly number[]): T[] => candidate.map((i) => parts[i] as T);
  const fails = async (candidate: readonly number[]): Promise<boolean> => {
    const name = candidate.join();
    const answer = known.get(name) ?? (await stillFails(partsAt(candidate)));
    known.set(name, answer);
    return answer;
  };
  let left = parts.map((_, i) => i);
  let pieces = 2;
  while (left.length > 1) {
    const chunks = split(left, pieces);
    // Try each chunk alone, then each chunk's complement.
    const candidates = [...chunks, ...chunks.map((chunk) => left.filter((i) => !chunk.includes(i)))];
    let smaller: readonly number[] | undefined;
    for (const candidate of candidates) {
      if (enough()) return partsAt(left);
      if (await fails(candidate)) {
        smaller = candidate;
        break;
      }
    }
    if (smaller) {
      pieces = chunks.some((chunk) => chunk === smaller) ? 2 : Math.max(pieces - 1, 2);
      left = [...smaller];
    } else if (pieces < left.length) {
      pieces = Math.min(pieces * 2, left.length);
    } else {
      break;
    }
  }
  return partsAt(left);
}

/** Splits a list into at most `pieces` non-empty chunks of nearly equal length. */
function split(list: readonly number[], pieces: number): number[][] {
  const count = Math.min(pieces, list.length);
  return Array.from({ length: count }, (_, i) =>
    list.slice(Math.floor((i * list.length) / count), Math.floor(((i + 1) * list.length) / count)),
  );
}
