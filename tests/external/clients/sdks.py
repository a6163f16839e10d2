"""Makes one call with a vendor's SDK and its default retry settings. Usage: sdks.py aws|slack|openai|anthropic"""

import os
import sys

url = os.environ["RETRYSCOPE_URL"]
request = {"model": "any", "messages": [{"role": "user", "content": "Hello"}]}
match sys.argv[1]:
    case "aws":
        import boto3

        account = {"region_name": "eu-west-1", "aws_access_key_id": "a", "aws_secret_access_key": "b"}
        boto3.client("lambda", endpoint_url=url, **account).invoke(FunctionName="charge-customer")
    case "slack":
        import slack_sdk

        slack_sdk.WebClient(token="none", base_url=f"{url}/api/").chat_postMessage(channel="C1", text="Hello")
    case "openai":
        import openai

        openai.OpenAI(base_url=f"{url}/v1", api_key="none").chat.completions.create(**request)
    case "anthropic":
        import anthropic

        anthropic.Anthropic(base_url=url, api_key="none").messages.create(max_tokens=9, **request)
