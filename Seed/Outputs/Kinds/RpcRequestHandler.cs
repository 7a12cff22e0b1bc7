using System.Text.Json;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>
/// A program's question: <c>{"node": "web-1"}</c> for the numbers of a node, <c>{}</c> for the list of all. The answers are those of the
/// HTTP API.
/// </summary>
internal static class RpcRequestHandler
{
    public static async Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> question, OutputRun run, CancellationToken token)
    {
        string? node;
        try
        {
            using var json = JsonDocument.Parse(question);
            node = json.RootElement.TryGetProperty("node", out var name) ? name.GetString() : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return Json(new ErrorDto("a question is {\"node\": \"web-1\"} for a node, or {} for the list of all"));
        }

        IMessage asked = node is null ? new FleetPull() : new NodeQuery { Node = node };
        try
        {
            return await run.AskAsync(asked, token).ConfigureAwait(false) switch
            {
                NodeDetail detail => Json(new NodeDetailDto(detail)),
                FleetFrame fleet => Json(new FleetDto(FleetState.Of(fleet))),
                QueryRefused no => Json(new ErrorDto(no.Text)),
                var other => throw new InvalidOperationException($"{asked.GetType().Name} was answered by {other.GetType().Name}"),
            };
        }
        catch (AskTimeoutException)
        {
            return Json(new ErrorDto("the seed is busy; ask again"));
        }
    }

    private static byte[] Json<T>(T report) => JsonSerializer.SerializeToUtf8Bytes(report, Client.Json.Type<T>());
}
