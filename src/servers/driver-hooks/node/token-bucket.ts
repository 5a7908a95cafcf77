/** The real clock function, captured before a test framework can mock it. */
const { uptime } = process;

/** Creates a token bucket. The returned function takes a token, or returns false if none is available. */
export function budget(perSecond: number, burst: number): () => boolean {
  let tokens = burst;
  let refilled = uptime();
  return () => {
    const now = uptime();
    tokens = Math.min(burst, tokens + (now - refilled) * perSecond);
    refilled = now;
    if (tokens < 1) return false;
    tokens--;
    return true;
  };
}
