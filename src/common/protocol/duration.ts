/** Formats durations the same way in both languages: '850 ns', '85 µs', '640 ms', '2.30 s', '3 min 05 s'. */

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
