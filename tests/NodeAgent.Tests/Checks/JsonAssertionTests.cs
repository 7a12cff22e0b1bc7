namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class JsonAssertionTests
{
    private const string Body = """{"empty": [ ], "items": [1.0, {"a": "\u00fc", "b": [null]}], "text": "[ü]", "error": null}""";

    [Theory]
    [InlineData("", "empty", "=", "[]", null)]
    [InlineData("", "empty", "!=", "[]", "empty is \"[]\"; expected any other value")]
    [InlineData("", "items", "!=", "[]", null)]
    [InlineData("", "items", "=", """[1, {"b": [null], "a": "ü"}]""", null)]
    [InlineData("len", "items", "=", "2", null)]
    [InlineData("len", "", "=", "4", null)]
    [InlineData("len", "text", "=", "3", null)]
    [InlineData("len", "empty", ">", "0", "len(empty) is \"0\"; expected a number > 0")]
    [InlineData("len", "error", "=", "4", "error is \"null\"; expected an array, object or string")]
    [InlineData("has", "missing.key", "=", "false", null)]
    [InlineData("has", "error", "=", "false", null)]
    [InlineData("has", "items", "=", "true", null)]
    [InlineData("has", "error", "=", "true", "has(error) is \"false\"; expected \"true\"")]
    [InlineData("has", "text", "=", "false", "text is \"[ü]\"; expected it to be absent")]
    public void Result_does_not_depend_on_the_chunk_size(string function, string path, string op, string value, string? error)
    {
        var comparison = new JsonComparison { Function = function, Path = path, Operator = op, Value = value };
        comparison.IsStructured = value.StartsWith('[');
        foreach (var size in new[] { 1, 7, 1000 })
        {
            var assertion = new JsonAssertion(comparison);
            foreach (var chunk in Encoding.UTF8.GetBytes(Body).Chunk(size))
            {
                assertion.ProcessChunk(chunk, isFinal: false);
            }

            assertion.ProcessChunk([], isFinal: true);
            Assert.Equal(error, Record.Exception(assertion.Validate)?.Message);
        }
    }

    [Theory]
    [InlineData("", 0, CheckOutcome.Failed)]
    [InlineData("404 page not found", 0, CheckOutcome.Failed)]
    [InlineData("{\"a\": 1,", 0, CheckOutcome.Failed)]
    [InlineData("{", HttpBodyValidator.MaxBodyBytes + 1, CheckOutcome.NotRun)]
    public async Task Key_does_not_count_as_absent_in_an_invalid_or_truncated_body(string body, int length, CheckOutcome outcome)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", body.PadRight(length));
        var absent = new JsonComparison { Function = "has", Path = "error", Operator = "=", Value = "false" };
        Assert.Equal(outcome, (await ProbeHelpers.ProbeHttpAsync(server.Url, http => http.JsonComparisons.Add(absent))).Outcome);
    }
}
