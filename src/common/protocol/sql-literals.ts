export { type SqlDialect, withoutLiterals } from '../sql/tokens.ts';
