/**
 * Checks for images and pulls them, with progress reporting and a timeout. Testcontainers is not used for pulling,
 * because it hangs if the engine or registry stops responding. It also ignores errors in the response stream.
 */
import { createInterface } from 'node:readline';
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { Progress } from '../runtime.ts';
import { type DockerApi, engineMessage } from './docker-api.ts';

export interface PullOptions {
  readonly signal: AbortSignal;
  readonly progress: (progress: Progress) => void;
  /** Time without progress after which the pull is aborted, in milliseconds. */
  readonly stallLimit: number;
}

/** Returns whether the engine already has the image. */
export async function hasImage(engine: DockerApi, image: string, signal?: AbortSignal): Promise<boolean> {
  const { status, body } = await engine.request(`/images/${encodeURI(image)}/json`, { signal });
  if (status === 200) return true;
  if (status === 404) return false;
  throw failed('image-refused', image, engineMessage(body));
}

/**
 * Asks the container engine whether the image is available from its registry. Each request times out after `limit`
 * milliseconds.
 */
export async function canPull(engine: DockerApi, image: string, limit: number, signal?: AbortSignal): Promise<boolean> {
  try {
    const { status } = await engine.request(`/distribution/${encodeURI(image)}/json`, { limit, signal });
    if (status !== 404) return status === 200;
    // Podman has no /distribution endpoint, so inspect the remote manifest through its libpod API. Docker responds to
    // libpod requests with a 404.
    const path = `/v4.0.0/libpod/manifests/${encodeURI(withRegistry(image))}/json`;
    const manifest = await engine.request(path, { limit, signal });
    // Podman returns the "single images" error for a single-platform image. The error still proves that the image
    // exists in the registry.
    return manifest.status === 200 || /single images as manifest lists/i.test(engineMessage(manifest.body));
  } catch {
    signal?.throwIfAborted();
    return false;
  }
}

/** Podman's Docker-compatible API pulls short names from Docker Hub, but its own API needs the registry's name. */
function withRegistry(image: string): string {
  return /^(localhost|[^/]*[.:][^/]*)\//.test(image) ? image : `docker.io/${image}`;
}

/** A progress message that the container engine sends during an image pull. */
interface Line {
  readonly id?: string;
  readonly status?: string;
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
}

/**
 * Pulls an image.
 * @throws HumanError 'image-refused' if the registry or engine rejects the pull.
 * @throws HumanError 'image-reset' if the connection is lost.
 * @throws HumanError 'image-stalled' if there is no progress for `stallLimit` milliseconds.
 * @throws the signal's reason if it is aborted.
 */
export async function pullImage(engine: DockerApi, image: string, options: PullOptions): Promise<void> {
  const stall = new AbortController();
  const onStall = (): void => stall.abort(stalled(image, options.stallLimit));
  let timer = setTimeout(onStall, options.stallLimit);
  const signal = AbortSignal.any([options.signal, stall.signal]);
  const resetTimer = (): void => {
    clearTimeout(timer);
    timer = setTimeout(onStall, options.stallLimit);
  };
  try {
    // Without a tag, the engine would pull all tags.
    const reference = /[:@][^/]+$/.test(image) ? image : `${image}:latest`;
    const path = `/images/create?fromImage=${encodeURIComponent(reference)}`;
    const response = await engine.stream(path, 'POST', signal);
    const layers = new Layers(image, options.progress);
    let last = '';
    // The readline module does not propagate errors from its input stream.
    const broken = new Promise<never>((_, reject) => {
      response.once('error', reject);
      response.once('aborted', () => reject(new Error('aborted')));
    });
    broken.catch(() => {});
    const read = async (): Promise<void> => {
      for await (const raw of createInterface({ input: response })) {
        const line = parse(raw);
        const error = line.errorDetail?.message ?? line.error;
        if (error || (response.statusCode ?? 500) >= 400)
          throw failed('image-refused', image, error ?? engineMessage(line));
        if (raw !== last) resetTimer();
        last = raw;
        layers.update(line);
      }
    };
    await Promise.race([read(), broken]);
    if ((response.statusCode ?? 500) >= 400) throw failed('image-refused', image, `HTTP ${response.statusCode}`);
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    if (error instanceof HumanError) throw error;
    throw failed('image-reset', image, errorMessage(error));
  } finally {
    clearTimeout(timer);
    stall.abort();
  }
  if (!(await hasImage(engine, image, options.signal)))
    throw failed('image-refused', image, 'the image is still missing after the download');
}

function parse(raw: string): Line {
  try {
    return JSON.parse(raw) as Line;
  } catch {
    return { status: raw };
  }
}

/** Combines the progress of an image's layers into one figure. */
class Layers {
  readonly #image: string;
  readonly #progress: (progress: Progress) => void;
  readonly #layers = new Map<string, { current: number; total: number }>();
  #fraction = 0;

  constructor(image: string, progress: (progress: Progress) => void) {
    this.#image = image;
    this.#progress = progress;
  }

  update({ id, status, progressDetail }: Line): void {
    if (!id) return;
    const { current, total } = progressDetail ?? {};
    if (status === 'Downloading' && current !== undefined && total) this.#layers.set(id, { current, total });
    const layer = this.#layers.get(id);
    if (layer && /^(Download complete|Extracting|Pull complete)/.test(status ?? '')) layer.current = layer.total;
    const sum = (of: 'current' | 'total'): number =>
      [...this.#layers.values()].reduce((all, each) => all + each[of], 0);
    const [fetched, all] = [sum('current'), sum('total')];
    // The total grows as layers are discovered, but the reported progress must not decrease.
    if (all > 0) this.#fraction = Math.max(this.#fraction, fetched / all);
    this.#progress({ text: this.#text(status ?? '', fetched, all), ...(all > 0 && { fraction: this.#fraction }) });
  }

  #text(status: string, fetched: number, all: number): Text {
    if (status === 'Extracting') return text(`Unpacking ${this.#image}`, `正在解压 ${this.#image}`);
    const amount = all > 0 ? `: ${megabytes(fetched)} / ${megabytes(all)} MB` : '';
    return text(`Pulling ${this.#image}${amount}`, `正在拉取 ${this.#image}${amount}`);
  }
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

function nextStep(image: string): Text {
  return text(
    `Try \`docker pull ${image}\`, set another image in distributedLab.images, or choose the "processes" runtime.`,
    `请尝试 \`docker pull ${image}\`，在 distributedLab.images 中换一个镜像，或把运行方式改为“processes”。`,
  );
}

function failed(code: 'image-refused' | 'image-reset', image: string, message: string): HumanError {
  return new HumanError(
    code,
    code === 'image-refused'
      ? text(`Cannot pull the image ${image}: ${message}`, `无法拉取镜像 ${image}：${message}`)
      : text(
          `The connection was lost while pulling the image ${image}: ${message}`,
          `拉取镜像 ${image} 时连接中断：${message}`,
        ),
    nextStep(image),
  );
}

function stalled(image: string, limit: number): HumanError {
  const seconds = Math.round(limit / 1000);
  return new HumanError(
    'image-stalled',
    text(
      `The download of the image ${image} stalled, with no progress for ${seconds} s.`,
      `镜像 ${image} 的拉取停滞：${seconds} 秒内没有任何进展。`,
    ),
    nextStep(image),
  );
}
