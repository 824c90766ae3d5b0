import { afterEach } from "bun:test";
import { forgetReached } from "./switch.ts";

afterEach(forgetReached);
