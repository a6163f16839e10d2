// Pays with one click on the lab's own page, in the browser that CHROMIUM names.
import { chromium } from "playwright-core";

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ["--no-proxy-server"] });
const page = await browser.newPage();
// The lab enforces the time limit.
page.setDefaultTimeout(0);
await page.goto(process.env.RETRYSCOPE_URL);
const [response] = await Promise.all([page.waitForNavigation(), page.click("button")]).catch(() => []);
await browser.close();
process.exit(response?.ok() ? 0 : 1);
