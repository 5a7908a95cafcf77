/**
 * Draws the scrubber track and handles its pointer and keyboard input. Both the lab timeline and the Inspector timeline
 * use this module.
 */
import { type SVGTemplateResult, svg } from 'lit';
import type { Scale } from './scale.ts';

export function track({ left, right }: Scale, y: number, playheadX: number): SVGTemplateResult {
  return svg`<rect class="hit" x=${left - 8} y=${y - 10} width=${right - left + 16} height="20"></rect>
    <path class="track" d="M${left} ${y}H${right}"></path>
    <path class="played" d="M${left} ${y}H${playheadX}"></path>`;
}

export interface Transport {
  step(direction: 1 | -1, far: boolean): void;
  seek(time: number): void;
  togglePlay(): void;
}

/** Handles a key press on the scrubber. Returns false if the key is not a scrubber shortcut. */
export function transportKey({ key, shiftKey }: KeyboardEvent, transport: Transport, end: number): boolean {
  if (key === 'ArrowRight' || key === 'ArrowUp') transport.step(1, shiftKey);
  else if (key === 'ArrowLeft' || key === 'ArrowDown') transport.step(-1, shiftKey);
  else if (key === 'PageDown') transport.step(1, true);
  else if (key === 'PageUp') transport.step(-1, true);
  else if (key === 'Home') transport.seek(0);
  else if (key === 'End') transport.seek(end);
  else if (key === ' ') transport.togglePlay();
  else return false;
  return true;
}

/**
 * Tracks a drag gesture. Calls `moveTo` when the drag starts and whenever the pointer moves, passing the x position
 * relative to the timeline.
 */
export function drag(down: PointerEvent, moveTo: (x: number) => void, release?: () => void): void {
  const surface = down.currentTarget as SVGSVGElement;
  const move = ({ clientX }: PointerEvent): void => moveTo(clientX - surface.getBoundingClientRect().left);
  const released = new AbortController();
  const { signal } = released;
  surface.setPointerCapture(down.pointerId);
  surface.addEventListener('pointermove', move, { signal });
  if (release) surface.addEventListener('pointerup', release, { signal });
  for (const type of ['pointerup', 'pointercancel']) surface.addEventListener(type, () => released.abort(), { signal });
  move(down);
}

/**
 * Interprets Ctrl+wheel or a pinch as a zoom factor, and a horizontal scroll as a distance to pan in pixels. Vertical
 * scrolling is left to the page.
 */
export function wheelGesture(event: WheelEvent): { readonly zoom: number } | { readonly pan: number } | undefined {
  const { deltaX, deltaY } = event;
  if (event.ctrlKey || event.metaKey) return { zoom: 2 ** (deltaY / 120) };
  if (event.shiftKey) return { pan: deltaX || deltaY };
  return Math.abs(deltaX) > 2 * Math.abs(deltaY) ? { pan: deltaX } : undefined;
}
