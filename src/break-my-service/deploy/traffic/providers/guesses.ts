/** Words what a result owes to the replies that the user has not accepted. */
import { formatList } from '../../../../common/text/formatting.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { abbreviateText } from '../../../../inspector/abbreviate.ts';
import type { App } from '../../../setup/service-file/read.ts';
import type { Callee } from '../call.ts';
import { TestDouble } from '../test-double.ts';

interface Doubles {
  readonly app: App;
  readonly callees: ReadonlyMap<string, Callee>;
}

/** A service can remember a reply, so the guesses of the whole session count. */
function usedGuesses({ callees }: Doubles, showsReplies = false): Text | undefined {
  const label = (name: string, route: string, reply: string): string =>
    `${route} (${showsReplies ? `${name}: ${abbreviateText(reply, 300)}` : name})`;
  const labels = [...callees].flatMap(([name, double]) =>
    double instanceof TestDouble ? Array.from(double.guessed, (guess) => label(name, ...guess)) : [],
  );
  return labels.length > 0 ? formatList(labels) : undefined;
}

/** Explains why a search that has used a guessed reply is no pass. */
export function guessesToReview(doubles: Doubles): Text | undefined {
  const [list, { file }] = [usedGuesses(doubles), doubles.app];
  return (
    list &&
    text(
      `A test double guessed the reply to ${list.en}. Correct it under "services" in ${file}, and accept it in the editor or with --accept. If the requests work without that host, list it in "unneeded" instead.`,
      `测试替身猜测了 ${list['zh-cn']} 的响应。请在 ${file} 的 "services" 中修正它，再在编辑器中或用 --accept 接受。如果请求并不依赖该主机，请改为把它列入 "unneeded"。`,
    )
  );
}

export function guessesAsCause(doubles: Doubles): Text | undefined {
  const [list, { file }] = [usedGuesses(doubles, true), doubles.app];
  return (
    list &&
    text(
      `A test double guessed the reply to ${list.en}, which may be the cause. Correct it under "services" in ${file}, or list its host in "unneeded".`,
      `测试替身猜测了 ${list['zh-cn']} 的响应，这可能就是原因。请在 ${file} 的 "services" 中修正它，或把它的主机列入 "unneeded"。`,
    )
  );
}
