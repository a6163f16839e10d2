import { testPayments } from "./payments.mjs";

testPayments("bob");
