/** The Inspector while it records the use of a service. */
import { html, nothing, type TemplateResult } from 'lit';
import type { SeenRequest } from '../../src/common/protocol/app/recording.ts';
import type { RecordingAction, ToRecordingPanel } from '../../src/common/protocol/inspector/panel-messages.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { recordingCounts, secondUserAdvice } from '../../src/common/verdicts/recording-text.ts';

const strings = {
  title: text('Recording', '正在录制'),
  task: text(
    'Use your service at this address, in a browser or any other client. Do each thing that changes data once, then finish.',
    '请用浏览器或其他客户端通过下面的地址使用你的服务。把每种会改动数据的操作各做一次，然后结束录制。',
  ),
  local: text('In this window’s terminal:', '在此窗口的终端中：'),
  open: text('Open in browser', '在浏览器中打开'),
  copy: text('Copy address', '复制地址'),
  finish: text('Finish and test', '结束并测试'),
  cancel: text('Cancel', '取消'),
  noWrites: text(
    'No request has changed data yet, so there is nothing to test.',
    '还没有请求改动数据，暂时没有可测试的内容。',
  ),
  requests: text('Requests, newest first', '请求（最新的在前）'),
  columns: [text('Status', '状态'), text('Endpoint', '接口'), text('User', '用户'), text('Writes', '写入')],
  refused: text('refused', '被拒绝'),
} as const;

export function recordingPage(
  { language, state, address, task = strings.task }: ToRecordingPanel,
  post: (action: RecordingAction) => void,
): TemplateResult {
  const isEmpty = state.writeEndpoints === 0;
  const advice: Text | undefined = isEmpty ? strings.noWrites : secondUserAdvice(state);
  const button = (action: Exclude<RecordingAction, 'ready'>, isPrimary = false, isDisabled = false): TemplateResult =>
    html`<vscode-button appearance=${isPrimary ? 'primary' : 'secondary'} ?disabled=${isDisabled} data-action=${action}
      @click=${() => isDisabled || post(action)}>${strings[action][language]}</vscode-button>`;
  const row = ({ status, isRefused, endpoint, user, writes }: SeenRequest): TemplateResult =>
    html`<tr><td class=${isRefused ? 'warn' : nothing}>${status ?? '–'} ${isRefused ? strings.refused[language] : nothing}</td>
      <td class="mono">${endpoint}</td><td>${user}</td><td class="mono">${writes.join(', ')}</td></tr>`;
  return html`<div class="service-recording"><header><h1>${strings.title[language]}</h1><p>${task[language]}</p></header>
    <p><code>${address}</code></p>
    ${address.startsWith(state.url) ? nothing : html`<p class="note">${strings.local[language]} <code>${state.url}</code></p>`}
    <div class="actions">${button('open', isEmpty)}${button('copy')}</div>
    <div class="actions">${button('finish', !isEmpty, isEmpty)}${button('cancel')}<b role="status">${recordingCounts(state)[language]}</b></div>
    <div role="status">${advice && html`<p class="notice">${advice[language]}</p>`}</div>
    <table aria-label=${strings.requests[language]}>
      <thead><tr>${strings.columns.map((name) => html`<th scope="col">${name[language]}</th>`)}</tr></thead>
      <tbody>${state.requests.toReversed().map(row)}</tbody>
    </table></div>`;
}
