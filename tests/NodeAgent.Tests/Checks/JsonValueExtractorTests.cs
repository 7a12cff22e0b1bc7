using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class JsonValueExtractorTests
{
    [Theory]
    [InlineData("""{"a":{"b":[1,{"c":"x"}]}}""", "a.b.1.c", "x")]
    [InlineData("""{"a":{"b":[1,{"c":"x"}]}}""", "a.b.0", "1")]
    [InlineData("""{"a":{"b":[1,{"c":"x"}]}}""", "a.b", "[…]")]
    [InlineData("""{"a":{"b":[1,{"c":"x"}]}}""", "a.c", null)]
    [InlineData("""{"a":{"b":[1,{"c":"x"}]}}""", "a.b.1.c.d", null)]
    [InlineData("""{"x":{"a":1},"a":true}""", "a", "true")]
    [InlineData("""[[],[{"a":null}]]""", "1.0.a", "null")]
    [InlineData("{\"a\":\"\\u00fc\"}", "a", "ü")]
    [InlineData("5", "a", null)]
    [InlineData("""{"s":{"db.main":"ok","db":[{"x.y":1}]}}""", "s['db.main']", "ok")]
    [InlineData("""{"s":{"db.main":"ok","db":[{"x.y":1}]}}""", "s.\"db.main\"", "ok")]
    [InlineData("""{"s":{"db.main":"ok","db":[{"x.y":1}]}}""", "s.db.0['x.y']", "1")]
    [InlineData("""{"s":[{"a":1},{"a":2}]}""", "s[1].a", "2")]
    public void Finds_a_value_by_path(string json, string path, string? expected) =>
        Assert.Equal(expected, Find(json, path, int.MaxValue));

    [Fact]
    public void Chunked_reading_matches_the_DOM_result_for_any_chunk_size() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var root = CreateRandomNode(random, 0);
            var path = new List<string>();
            var current = root;
            while (current is JsonObject or JsonArray && (path.Count == 0 || random.Next(4) > 0))
            {
                var segment = random.Next(3).ToString(CultureInfo.InvariantCulture);
                path.Add(current is JsonObject ? $"n{segment}" : segment);
                current = current is JsonObject o
                    ? o[path[^1]]
                    : current.AsArray().ElementAtOrDefault(int.Parse(segment, CultureInfo.InvariantCulture));
            }

            if (path.Count > 0)
            {
                var expected = current switch { null => null, JsonObject => "{…}", JsonArray => "[…]", _ => current.ToString() };
                Assert.Equal(expected, Find(root.ToJsonString(), string.Join('.', path), random.Next(1, 20)));
            }
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(1000));

    [Theory]
    [InlineData("<html>")]
    [InlineData("")]
    [InlineData("""{"a":""")]
    public void Throws_JsonException_for_invalid_JSON(string text) => Assert.ThrowsAny<JsonException>(() => Find(text, "b", 3));

    [Fact]
    public void Throws_JsonException_for_an_unbounded_string()
    {
        var finder = new JsonValueExtractor("a");
        finder.ProcessChunk("{\"b\":\""u8, isFinal: false);
        Assert.Throws<JsonException>(() =>
        {
            for (var i = 0; i < 100; i++)
            {
                finder.ProcessChunk(Encoding.ASCII.GetBytes(new string('x', 10_000)), isFinal: false);
            }
        });
    }

    private static JsonNode CreateRandomNode(Random random, int depth) => random.Next(depth > 4 ? 2 : 5) switch
    {
        0 => random.Next(100),
        1 => new string('ü', random.Next(1, 9)),
        2 => new JsonArray([.. Enumerable.Range(0, random.Next(4)).Select(_ => CreateRandomNode(random, depth + 1))]),
        _ => new JsonObject(
            Enumerable.Range(0, random.Next(4)).Select(i => KeyValuePair.Create($"n{i}", (JsonNode?)CreateRandomNode(random, depth + 1)))),
    };

    private static string? Find(string json, string path, int chunkSize)
    {
        var finder = new JsonValueExtractor(path);
        foreach (var bytes in Encoding.UTF8.GetBytes(json).Chunk(Math.Min(chunkSize, 1 << 20)))
        {
            finder.ProcessChunk(bytes, isFinal: false);
        }

        finder.ProcessChunk([], isFinal: true);
        return finder.Value;
    }
}
