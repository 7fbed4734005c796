import { work } from "./shop";

void work();
