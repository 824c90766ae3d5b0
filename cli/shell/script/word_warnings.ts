export { describeOperator } from "./word_mistakes.ts";
