/** Handles pointer, wheel and zoom key input on a run's timeline. */
import { comparedPrefix, tooltipContent } from '../descriptions/tooltip-content.ts';
import type { Frame } from '../state/frame.ts';
import type { Picture } from './drawing-context.ts';
import { refUnder } from './hit-testing.ts';
import { drag, wheelGesture } from './scrubber-track.ts';
import { panned, zoomed } from './zoom.ts';

/** Distance in pixels after which a click becomes a drag. */
const dragThreshold = 3;

const offsetOf = (e: MouseEvent): number => e.clientX - (e.currentTarget as Element).getBoundingClientRect().left;

export function pointerMoved(e: PointerEvent, picture: Picture): void {
  const { frame, model } = picture;
  const ref = e.buttons === 0 ? refUnder(e, picture) : undefined;
  const prefix = model === frame.beside ? comparedPrefix : '';
  frame.act.hover(ref === undefined ? undefined : { ref: prefix + ref, x: e.clientX, y: e.clientY });
}

/** A click selects the mark under the pointer. A drag moves the playhead, or pans the plot if it is zoomed. */
export function pointerDown(e: PointerEvent, picture: Picture): void {
  const { frame, model, scale, overview } = picture;
  const { act } = frame;
  if (e.button !== 0 || frame.live) return;
  (e.currentTarget as Element).querySelector<SVGElement>('.scrubber')?.focus({ preventScroll: true });
  if ((e.target as Element).closest('.scrubber')) {
    drag(e, (x) => act.seek(Math.min(overview.time(x), model.end)));
    return;
  }
  const ref = refUnder(e, picture) ?? '';
  const [kind, id] = ref.split('|');
  const command = kind === 'op' ? model.operations.get(Number(id)) : undefined;
  const start = offsetOf(e);
  const timeAt = (x: number): number => Math.min(scale.time(x), model.end);
  let isDragging = false;
  const move = (x: number): void => {
    isDragging ||= Math.abs(x - start) >= dragThreshold;
    if (isDragging && frame.zoom) act.zoom(panned(frame, (start - x) / (scale.right - scale.left)));
    else if (isDragging) act.seek(timeAt(x));
  };
  drag(e, move, () => {
    if (!isDragging) act.seek(command?.from ?? timeAt(start), tooltipContent(model, frame.t, ref)?.line);
  });
}

export function doubleClicked(e: MouseEvent, picture: Picture): void {
  const { frame, model } = picture;
  const line = tooltipContent(model, frame.t, refUnder(e, picture) ?? '')?.line;
  if (line) frame.act.post({ type: 'goto', line });
}

export function wheelTurned(e: WheelEvent, { frame, scale }: Picture): void {
  const gesture = frame.live ? undefined : wheelGesture(e);
  if (!gesture) return;
  e.preventDefault();
  if ('zoom' in gesture) frame.act.zoom(zoomed(frame, gesture.zoom, scale.time(offsetOf(e))));
  else frame.act.zoom(panned(frame, gesture.pan / (scale.right - scale.left)));
}

/** Handles `+`, `-` and `0`. With a modifier, these keys are left to the editor. */
export function zoomKey(e: KeyboardEvent, frame: Frame): void {
  if (frame.live || e.ctrlKey || e.metaKey || e.altKey) return;
  if (e.key === '+' || e.key === '=') frame.act.zoom(zoomed(frame, 0.5));
  else if (e.key === '-') frame.act.zoom(zoomed(frame, 2));
  else if (e.key === '0') frame.act.zoom(undefined);
  else return;
  e.preventDefault();
}
