/** Formats an amount given in cents, as in '1,234.50'. */
export function formatMoney(cents: number): string {
  const whole = Math.floor(Math.abs(cents) / 100);
  const sign = cents < 0 ? '-' : '';
  return `${sign}${String(whole).replace(/\B(?=(\d{3})+$)/g, ',')}.${String(Math.abs(cents) % 100).padStart(2, '0')}`;
}
