export default async (payload) => console.log(`receipt for order ${payload.order_id}`);
