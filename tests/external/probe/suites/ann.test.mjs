import { testPayments } from "./payments.mjs";

testPayments("ann");
