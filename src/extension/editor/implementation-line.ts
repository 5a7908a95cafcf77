/** Matches an exported function, a class other than an error, or a factory that receives a lab's tools. */
const declaration =
  /^export (?:default )?(?:async )?function\b|^(?:export|public) (?:final )?class (?!.* extends \w*Error\b)|^(?:export )?const \w+[^=]* = (?:async )?\(\{|^class Exercise\b/;

/**
 * Returns the zero-based line at which a client's implementation starts, after its header comment, imports and types.
 * Code without comments, such as a review's, is read from the top.
 */
export function implementationLine(code: string): number {
  if (!/^\s*(?:\/[/*]|#|""")/m.test(code)) return 0;
  const lines = code.split('\n');
  const found = [declaration, /^(?:async )?(?:function|def|func)\b/].map((pattern) =>
    lines.findIndex((line) => pattern.test(line)),
  );
  return found.find((line) => line >= 0) ?? 0;
}
