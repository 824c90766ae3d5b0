/** Random faults with releases before 3.9. Only the long form of the suite has them. */
import { testRandomFaults } from "./random_faults_suite.ts";
import { target } from "./target.ts";

testRandomFaults([target, "apache-3.8"], [11, 12, 13], 16);
testRandomFaults([target, "apache-3.8", "apache-3.9"], [21, 22, 23], 16);
testRandomFaults([target, "apache-3.4"], [1], 12);
testRandomFaults([target, "apache-3.6"], [4], 12);
