using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Answers with the errors of each ZFS pool, one JSON object per line (see <see cref="PoolErrors"/>).</summary>
internal static class PoolsTask
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    public static async Task RunAsync(HelperRequest request)
    {
        if (MachineTool.Find(request.Root, "zpool") is not { } zpool)
        {
            return;
        }

        // -p prints exact counts. JSON output needs OpenZFS 2.3.
        var (code, output) = await zpool.RunAsync(["status", "-p"], Timeout, request.Stop).ConfigureAwait(false);
        var pools = Parse(output);
        if (code != 0 && pools.Count == 0)
        {
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"zpool status -p exits with {code}"));
        }

        foreach (var pool in pools)
        {
            await request.AnswerAsync(pool.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>Reads the lines "pool: NAME", "NAME STATE READ WRITE CKSUM" of each vdev, and "errors: N data errors".</summary>
    private static List<PoolErrors> Parse(string output)
    {
        var pools = new List<PoolErrors>();
        foreach (var line in output.Split('\n'))
        {
            switch (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            {
                case ["pool:", _, ..]:
                    pools.Add(new PoolErrors(line.Split(':', 2)[1].Trim(), 0, 0));
                    break;
                case ["errors:", var count, "data", ..] when pools.Count > 0:
                    pools[^1] = pools[^1] with { Data = Count(count) };
                    break;
                case [_, "ONLINE" or "DEGRADED" or "FAULTED" or "OFFLINE" or "UNAVAIL" or "REMOVED", var read, var write, var checksum, ..]
                    when pools.Count > 0:
                    pools[^1] = pools[^1] with { Device = pools[^1].Device + Count(read) + Count(write) + Count(checksum) };
                    break;
            }
        }

        return pools;

        static long Count(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : 0;
    }
}

/// <param name="Device">Read, write and checksum errors of all vdevs since the import or <c>zpool clear</c>.</param>
/// <param name="Data">Blocks that could not be repaired.</param>
internal sealed record PoolErrors(string Pool, long Device, long Data)
{
    public string ToJson() => new JsonObject { ["pool"] = Pool, ["device"] = Device, ["data"] = Data }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">It is malformed.</exception>
    public static PoolErrors Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new PoolErrors((string?)fields?["pool"] ?? "", (long?)fields?["device"] ?? 0, (long?)fields?["data"] ?? 0);
    }
}
