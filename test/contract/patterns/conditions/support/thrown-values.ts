/** Values that a user's handler can throw. Many resemble connection errors, or cannot be converted to text or stored. */

export interface Thrown {
  readonly name: string;
  readonly value: unknown;
  /**
   * A handler that fails with `value`. Do not wrap the handler in an `async` function, which would turn a synchronous
   * throw into a rejection.
   */
  readonly fail: () => Promise<never>;
}

function withCode(code: unknown): Error {
  return Object.assign(new Error('The handler failed.'), { code });
}

const circular: Record<string, unknown> = { amount: 1n };
circular.cause = circular;

const values: Readonly<Record<string, unknown>> = {
  'an Error': new Error('The handler failed.'),
  'code ERR_INVALID_URL': withCode('ERR_INVALID_URL'),
  'code ENOENT': withCode('ENOENT'),
  'code ECONNRESET': withCode('ECONNRESET'),
  'numeric code 400': withCode(400),
  'numeric code 404': withCode(404),
  'SQLSTATE 23505': withCode('23505'),
  'SQLSTATE 40001': withCode('40001'),
  'SQLSTATE 57014': withCode('57014'),
  'an AbortError': new DOMException('The handler was aborted.', 'AbortError'),
  'a string': 'The handler failed.',
  'an empty string': '',
  'a symbol': Symbol('failure'),
  null: null,
  undefined: undefined,
  'an object without a prototype': Object.create(null),
  'a circular object': circular,
  'a NUL byte in the message': new Error('before\0after'),
  'a lone surrogate in the message': new Error('before\ud800after'),
};

/**
 * Two failing handlers for each test value. One handler returns a rejected promise, and the other throws synchronously.
 */
export const thrownValues: readonly Thrown[] = Object.entries(values).flatMap(([name, value]) => [
  { name, value, fail: () => Promise.reject(value) },
  {
    name: `${name}, thrown synchronously`,
    value,
    fail: () => {
      throw value;
    },
  },
]);
