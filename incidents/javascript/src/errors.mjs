const UNIQUE_VIOLATION = '23505';

export class HttpError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export function logError(error) {
  console.error(error.message);
}

export function sendError(error, _request, response, _next) {
  if (error.code === UNIQUE_VIOLATION) {
    response.status(409).json({ error: 'This is already taken.' });
  } else {
    response.status(error.status ?? 500).json({ error: error.message });
  }
}
