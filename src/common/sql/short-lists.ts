/** Shortens the long lists that ORMs generate. */

const maxListLength = 70;

/** Keeps the first items of each long list of columns, assignments or values. Each part is one token. */
export function withShortLists(parts: readonly string[]): string[] {
  const kept: string[] = [];
  /** The length so far of the list at each open parenthesis. */
  const outer: number[] = [];
  let length = 0;
  let skippedDepth = Number.POSITIVE_INFINITY;
  for (const part of parts) {
    const endsList =
      part === ')' || /^(select|from|set|where|values|returning|on|order|group|having|limit|for|lock|;)$/i.test(part);
    if (endsList && outer.length === skippedDepth) {
      skippedDepth = Number.POSITIVE_INFINITY;
      if (part !== ')') kept.push(' ');
    }
    if (outer.length < skippedDepth) {
      const isCut = part === ',' && length > maxListLength;
      kept.push(isCut ? ', …' : part);
      if (isCut) skippedDepth = outer.length;
    }
    if (part === '(') outer.push(length);
    if (part === ')') length += outer.pop() ?? 0;
    else length = endsList || part === '(' ? 0 : length + part.length;
  }
  return kept;
}
