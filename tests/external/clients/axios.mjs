// Pays with one axios call and the default settings of axios-retry.
import axios from "axios";
import axiosRetry from "axios-retry";

axiosRetry(axios);
await axios.post(`${process.env.RETRYSCOPE_URL}/charges`, { customer: "acme", amountCents: 4900 }, { proxy: false });
