/** Reads and checks a learner's source files before they are built. */
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource, encodingOf, guessEncoding, notUtf8 } from '../../common/platform/files/text-encoding.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/** @throws HumanError 'no-file' or 'file-too-large' */
export function readSourceFile(file: string): Promise<Buffer> {
  return readUserFile(file).catch((cause: Error) => {
    if (cause instanceof HumanError) throw cause;
    throw new HumanError(
      'no-file',
      text(`Cannot read ${file}: ${cause.message}.`, `无法读取 ${file}：${cause.message}。`),
      text('Check that it is a readable file.', '请确认它是可读的文件。'),
      { cause },
    );
  });
}

/**
 * Python reads the file itself, so the file must be UTF-8 or declare an ASCII-compatible encoding.
 * @throws HumanError 'not-unicode'
 */
export function checkPythonEncoding(name: string, bytes: Buffer): void {
  const declaresEncoding = /^(?:.*\n)?[ \t]*#.*coding[:=]/.test(decodeSource(bytes));
  if (encodingOf(bytes) !== 'utf-8' || (guessEncoding(bytes) !== 'utf-8' && !declaresEncoding)) throw notUtf8(name);
}
