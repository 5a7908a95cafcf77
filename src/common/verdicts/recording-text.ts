/** The wording of a recording in the Inspector and the terminal. */
import type { RecordingResult, RecordingState } from '../protocol/app/recording.ts';
import { counted, type Text, text } from '../text/text.ts';

export function recordingCounts({ requests, writeEndpoints, users }: RecordingState): Text {
  const total = requests.at(-1)?.number ?? 0;
  return text(
    `${counted(total, 'request')}, ${counted(writeEndpoints, 'write endpoint')}, ${counted(users, 'user')}`,
    `${total} 个请求，${writeEndpoints} 个写接口，${users} 个用户`,
  );
}

export function secondUserAdvice({ writeEndpoints, users }: RecordingState): Text | undefined {
  if (writeEndpoints === 0 || users > 1) return undefined;
  return text(
    'Repeat your steps as a second user, for example in a private window. Some races need two users.',
    '请再以第二个用户的身份（例如在无痕窗口中）重复这些操作。有些竞争需要两个用户。',
  );
}

export function describeRecording({ added }: RecordingResult, file: string): Text {
  return text(`Added ${counted(added.length, 'scenario')} to ${file}.`, `已向 ${file} 添加 ${added.length} 个场景。`);
}
