import type { Text } from '../../src/common/text/text.ts';
import { localize } from './language.ts';

const frames = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'];

/** Interval between progress lines when output is not a terminal, in milliseconds. */
const heartbeat = 60_000;

/** Shows a step's current activity, such as 'unpacking'. */
export type Detail = (text: string) => void;

/** Runs a step and shows its progress, as a spinner with elapsed time on a terminal and as plain lines otherwise. */
export async function step<T>(title: Text, work: (detail: Detail) => Promise<T>): Promise<T> {
  const name = localize(title);
  const began = performance.now();
  const seconds = (): string => `${Math.round((performance.now() - began) / 1000)} s`;
  const display = process.stdout.isTTY ? onTerminal(name, seconds) : onLines(name, seconds);
  try {
    const result = await work(display.detail);
    display.done('✔', `${name} (${seconds()})`);
    return result;
  } catch (error) {
    display.done('✘', `${name} (${seconds()})`);
    throw error;
  }
}

interface Display {
  readonly detail: Detail;
  readonly done: (mark: string, line: string) => void;
}

/** The steps in progress. Only the first step is shown in the terminal. */
const activeSteps: symbol[] = [];

/** Prints a message, clearing any progress line first. */
export function printMessage(lines: string): void {
  process.stdout.write(`${process.stdout.isTTY ? '\r\x1b[2K' : ''}${lines}\n`);
}

/** Hides the progress display so that `work` can prompt the user. */
export async function withoutSteps<T>(work: () => Promise<T>): Promise<T> {
  const self = Symbol('question');
  activeSteps.unshift(self);
  if (process.stdout.isTTY) process.stdout.write('\r\x1b[2K');
  try {
    return await work();
  } finally {
    activeSteps.splice(activeSteps.indexOf(self), 1);
  }
}

function onTerminal(name: string, seconds: () => string): Display {
  let detail = '';
  let frame = 0;
  const self = Symbol(name);
  activeSteps.push(self);
  const draw = (): void => {
    if (activeSteps[0] !== self) return;
    const head = `${frames[frame++ % frames.length]} ${name}  ${seconds()}`;
    const room = Math.max(0, process.stdout.columns - head.length - 4);
    process.stdout.write(`\r\x1b[2K${head}${detail && room > 10 ? `  ${detail.slice(0, room)}` : ''}`);
  };
  draw();
  const timer = setInterval(draw, 100);
  return {
    detail: (text) => {
      detail = text;
    },
    done: (mark, line) => {
      clearInterval(timer);
      activeSteps.splice(activeSteps.indexOf(self), 1);
      process.stdout.write(`\r\x1b[2K${mark} ${line}\n`);
    },
  };
}

function onLines(name: string, seconds: () => string): Display {
  console.log(`… ${name}`);
  const timer = setInterval(() => console.log(`  … ${name} (${seconds()})`), heartbeat);
  return {
    detail: () => {},
    done: (mark, line) => {
      clearInterval(timer);
      console.log(`${mark} ${line}`);
    },
  };
}
