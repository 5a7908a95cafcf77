import express from 'express';
import { pool } from './db.mjs';
import { sendError } from './errors.mjs';
import { guestPasses } from './guest-passes.mjs';
import { invoices } from './invoices.mjs';
import { jobs } from './jobs.mjs';
import { lockers } from './lockers.mjs';
import { members } from './members.mjs';
import { redis } from './redis.mjs';
import { staff } from './staff.mjs';
import { timetable } from './timetable.mjs';
import { transfers } from './transfers.mjs';

const app = express();

app.get('/health', async (_request, response) => {
  await Promise.all([pool.query('SELECT 1'), redis.ping()]);
  response.sendStatus(200);
});

app.use(express.json());
app.use(guestPasses);
app.use(invoices);
app.use(jobs);
app.use(lockers);
app.use(members);
app.use(staff);
app.use(timetable);
app.use(transfers);
app.use(sendError);
app.listen(process.env.PORT ?? 3000, '127.0.0.1');
