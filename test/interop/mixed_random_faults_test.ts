/** Random faults with Apache 3.9. */
import { isLong } from "./long.ts";
import { testRandomFaults } from "./random_faults_suite.ts";
import { target } from "./target.ts";

testRandomFaults([target, "apache-3.9"], isLong ? [1, 2, 3, 4, 5, 6] : [1], isLong ? 16 : 6);
