/** Formats durations, such as '850 ns', '85 µs', '640 ms', '2.30 s' and '3 min 05 s'. */
import { type Text, text } from './text.ts';

const steps = [
  { unit: 'ns', ns: 1 },
  { unit: 'µs', ns: 1e3 },
  { unit: 'ms', ns: 1e6 },
] as const;

/** Formats a duration or run timestamp, given in nanoseconds, to about three significant digits. */
export function formatDuration(ns: number): string {
  if (ns === 0) return '0 s';
  if (ns < 0) return `-${formatDuration(-ns)}`;
  for (const step of steps) {
    const value = ns / step.ns;
    // Round first, so that 999.7 ms becomes '1.00 s' rather than '1000 ms'.
    if (Math.round(value) < 1000) return `${step.ns > 1 ? toDigits(value, 1) : Math.round(value)} ${step.unit}`;
  }
  const seconds = ns / 1e9;
  if (Number(seconds.toFixed(1)) < 60) return `${toDigits(seconds, 2)} s`;
  const whole = Math.round(seconds);
  return `${Math.floor(whole / 60)} min ${String(whole % 60).padStart(2, '0')} s`;
}

/** Formats a value with `decimals` decimal places if it is below 10, and with one fewer otherwise. */
function toDigits(value: number, decimals: number): string {
  return value.toFixed(Number(value.toFixed(decimals)) < 10 ? decimals : decimals - 1);
}

const units = [
  [86_400e9, 'd', '天'],
  [3600e9, 'h', '小时'],
  [60e9, 'min', '分钟'],
  [1e9, 's', '秒'],
  [1e6, 'ms', '毫秒'],
] as const;

/** Describes a skip of `length` nanoseconds, such as '1 h passes'. */
export function describeTimeSkip(length?: number): Text {
  if (length === undefined) return text('Time passes', '时间流逝');
  const [size, en, zh] = units.find(([one]) => length >= one) ?? units[4];
  const count = Number((length / size).toFixed(1));
  if (en === 'd') return text(count === 1 ? '1 day passes' : `${count} days pass`, `过了 ${count} ${zh}`);
  return text(`${count} ${en} passes`, `过了 ${count} ${zh}`);
}
