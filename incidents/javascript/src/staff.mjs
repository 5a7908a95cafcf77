import { Router } from 'express';
import { one, pool, transaction } from './db.mjs';
import { HttpError } from './errors.mjs';

export const staff = Router();

async function managersOf(db, branchId) {
  const sql = "SELECT id, name FROM staff WHERE branch_id = $1 AND role = 'manager' ORDER BY id";
  const { rows } = await db.query(sql, [branchId]);
  return rows;
}

async function stepDown(id) {
  return await transaction(async (db) => {
    const person = await one(db, 'SELECT * FROM staff WHERE id = $1', [id]);
    await db.query('SELECT id FROM branch WHERE id = $1 FOR UPDATE', [person.branch_id]);
    const managers = await managersOf(db, person.branch_id);
    if (!managers.some((manager) => manager.id === person.id)) {
      throw new HttpError(409, 'Only a manager can step down.');
    }
    if (managers.length < 2) throw new HttpError(409, 'The branch has no other manager.');
    const sql = "UPDATE staff SET role = 'trainer' WHERE id = $1 RETURNING id, name, role";
    return await one(db, sql, [id]);
  });
}

staff.post('/staff/:id/step-down', async (request, response) => {
  response.json(await stepDown(request.params.id));
});

staff.get('/branches/:id/managers', async (request, response) => {
  response.json(await managersOf(pool, request.params.id));
});
