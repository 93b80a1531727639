"""LangChain works on every route."""

import openai
import pytest
from langchain_core.exceptions import ContextOverflowError
from langchain_core.messages import HumanMessage, SystemMessage
from langchain_core.tools import tool
from langchain_openai import ChatOpenAI, OpenAI, OpenAIEmbeddings
from pydantic import BaseModel
from upstream import ANSWER, CONTEXT_LENGTH, TOOL_ARGUMENTS, tokens, vector
from wire import MODEL


class Place(BaseModel):
    city: str
    height: int


@tool
def weather(city: str) -> str:
    """Returns the weather in a city."""
    return f"rain in {city}"


@pytest.fixture(scope="module", params=[False, True], ids=["chat", "responses"])
def model(chat_net, request):
    options = chat_net.gateway.client_options()
    return ChatOpenAI(model=MODEL, use_responses_api=request.param, stream_usage=True, **options)


def assemble(chunks):
    first, *rest = chunks
    assert rest
    return sum(rest, first)


def test_invoke(model):
    message = model.invoke([SystemMessage("Be brief."), HumanMessage("Hi")])
    assert message.text == ANSWER
    assert message.usage_metadata["output_tokens"] == len(tokens(ANSWER))


def test_stream(model):
    message = assemble(model.stream("Hi"))
    assert message.text == ANSWER
    assert message.usage_metadata["output_tokens"] == len(tokens(ANSWER))


def test_a_second_turn(model):
    messages = [HumanMessage("Hi"), model.invoke("Hi"), HumanMessage("Again")]
    assert model.invoke(messages, max_tokens=2).text == "".join(tokens(ANSWER)[:2])


def test_structured_output(model):
    assert model.with_structured_output(Place).invoke("A place?") == Place(city="Zürich", height=42)


@pytest.mark.parametrize("stream", [False, True], ids=["plain", "stream"])
def test_tools_with_a_follow_up(model, stream):
    bound = model.bind_tools([weather])
    question = HumanMessage("Weather?")
    message = assemble(bound.stream([question])) if stream else bound.invoke([question])
    (call,) = message.tool_calls
    assert (call["name"], call["args"]) == ("weather", TOOL_ARGUMENTS)
    answer = bound.invoke([question, message, weather.invoke(call)])
    assert answer.text == "weather said rain in Zürich"


def test_too_long_a_context_is_recognised(model):
    with pytest.raises(ContextOverflowError):
        model.invoke("word " * (CONTEXT_LENGTH + 1))


def test_legacy_completions(chat_net):
    model = OpenAI(model=MODEL, **chat_net.gateway.client_options())
    assert model.invoke("Hi") == ANSWER
    assert "".join(model.stream("Hi")) == ANSWER


def test_embeddings(embeddings_net):
    options = embeddings_net.gateway.client_options()
    model = OpenAIEmbeddings(model=MODEL, check_embedding_ctx_length=False, **options)
    assert model.embed_documents(["one", "two"]) == [vector("one"), vector("two")]
    assert model.embed_query("three") == vector("three")


def test_token_ids_are_refused_with_the_option_that_avoids_them(embeddings_net):
    # This is what LangChain sends by default, after downloading a tokenizer.
    with pytest.raises(openai.BadRequestError, match="check_embedding_ctx_length"):
        embeddings_net.gateway.client().embeddings.create(model=MODEL, input=[[15339, 1917]])
