/** Keyboard navigation for a list of buttons in which the selection follows the focus. */

const offsets = new Map([
  ['ArrowDown', 1],
  ['ArrowRight', 1],
  ['ArrowUp', -1],
  ['ArrowLeft', -1],
  ['Home', Number.NEGATIVE_INFINITY],
  ['End', Number.POSITIVE_INFINITY],
]);

/** Handles `keydown` on the list. */
export function moveSelection(event: KeyboardEvent): void {
  const offset = offsets.get(event.key);
  if (offset === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  // Start from the focused item, because the previous key press may not have been rendered yet.
  const buttons = [...(event.currentTarget as Element).querySelectorAll('button')];
  const current = buttons.findIndex((button) => (button.closest('li') ?? button).contains(event.target as Node));
  const next = buttons[Math.min(Math.max(current + offset, 0), buttons.length - 1)];
  next?.focus();
  next?.click();
}
