declare module '*.css';
declare module 'js-tokens' {
  const tokens: {
    /** Matches successive JavaScript tokens. */
    readonly default: RegExp;
    matchToToken(match: RegExpExecArray): { readonly type: string; readonly value: string };
  };

  export = tokens;
}
