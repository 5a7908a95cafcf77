/**
 * A JavaScript replacement for `@vscode/spdlog`, VS Code's native logging addon, which would otherwise need compiling.
 * Implements only the methods that VS Code calls. A full log file is rotated to `<file>.old`.
 */
const { appendFileSync, mkdirSync, renameSync, statSync } = require('node:fs');
const { dirname } = require('node:path');

const levels = ['trace', 'debug', 'info', 'warning', 'error', 'critical'];

class Logger {
  #level = levels.indexOf('info');
  #formatted = true;
  #file;
  #room;
  #size;

  constructor(file, room) {
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, '');
    this.#file = file;
    this.#room = room;
    this.#size = statSync(file).size;
  }

  trace = (message) => this.#write(0, message);
  debug = (message) => this.#write(1, message);
  info = (message) => this.#write(2, message);
  warn = (message) => this.#write(3, message);
  error = (message) => this.#write(4, message);
  critical = (message) => this.#write(5, message);

  getLevel = () => this.#level;
  setLevel = (level) => {
    this.#level = level;
  };
  /** VS Code only ever sets one pattern: time, level and message. */
  setPattern = () => {
    this.#formatted = true;
  };
  clearFormatters = () => {
    this.#formatted = false;
  };
  // Writes are not buffered.
  flush = () => {};
  drop = () => {};

  #write(level, message) {
    if (level < this.#level) return;
    const line = this.#formatted ? `${now()} [${levels[level]}] ${message}\n` : message;
    if (this.#size > this.#room) {
      renameSync(this.#file, `${this.#file}.old`);
      this.#size = 0;
    }
    appendFileSync(this.#file, line);
    this.#size += line.length;
  }
}

/** Returns the local time in the format 2026-01-31 23:59:59.123. */
function now() {
  const time = new Date();
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, -1).replace('T', ' ');
}

exports.setFlushOn = () => {};
exports.createAsyncRotatingLogger = async (_name, file, room) => new Logger(file, room);
