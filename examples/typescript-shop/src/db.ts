import pg from "pg";

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

export async function createTables(): Promise<void> {
  await pool.query(`create table if not exists public.orders (
    id serial primary key, email text not null, state text not null default 'placed')`);
}

export async function transaction<T>(work: (tx: pg.PoolClient) => Promise<T>): Promise<T> {
  const tx = await pool.connect();
  try {
    await tx.query("begin");
    const result = await work(tx);
    await tx.query("commit");
    tx.release();
    return result;
  } catch (error) {
    tx.release(true);
    throw error;
  }
}
