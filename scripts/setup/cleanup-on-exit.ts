/** What a script has begun is undone when it ends, however it ends: by itself, by Ctrl+C, or with its parent. */

const controller = new AbortController();

/** Aborted as soon as somebody wants the script to end. */
export const interrupted: AbortSignal = controller.signal;

type Work = () => void | Promise<void>;
const undo: { readonly work: Work; readonly limit: number }[] = [];
let ending: Promise<void> | undefined;

/**
 * Does `work` when the script ends, the latest first. The answer does it at once, and then not again.
 * @param limit so long it may take, ms, before the next one gets its turn
 */
export function onExit(work: Work, limit = 3500): () => Promise<void> {
  const entry = { work, limit };
  undo.push(entry);
  return async () => {
    const index = undo.indexOf(entry);
    if (index < 0) return;
    undo.splice(index, 1);
    await work();
  };
}

/** Undoes everything, prints the last line if there is one, and exits. */
export async function end(code: number, lastLine?: string): Promise<never> {
  ending ??= (async () => {
    for (let next = undo.pop(); next; next = undo.pop()) {
      const { work, limit } = next;
      const over = new Promise<void>((resolve) => setTimeout(resolve, limit));
      try {
        await Promise.race([work(), over]);
      } catch (error) {
        console.error(error);
      }
    }
    if (lastLine !== undefined) console.log(lastLine);
    process.exit(code);
  })();
  await ending;
  throw new Error('unreachable');
}

/** From here on signals, and the end of the process that started this one, end the script. `lastLine` is what it says then. */
export function endOnSignals(lastLine?: () => string): void {
  const stop = (code: number) => () => {
    controller.abort(new Error('interrupted'));
    void end(code, lastLine?.());
  };
  process.on('SIGINT', stop(130));
  process.on('SIGTERM', stop(143));
  process.on('SIGHUP', stop(129));
  process.on('disconnect', stop(129));
}
