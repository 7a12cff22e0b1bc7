using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the error counts of each ZFS pool as JSON lines (see <see cref="ZfsPoolErrors"/>).</summary>
internal static class ReadZfsPoolErrorsTask
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    public static async Task RunAsync(HelperRequest request)
    {
        if (SystemTool.Find(request.Root, "zpool") is not { } zpool)
        {
            return;
        }

        // -p prints exact counts. JSON output is not used because it requires OpenZFS 2.3.
        var (exitCode, output) = await zpool.RunAsync(["status", "-p"], Timeout, request.CancellationToken).ConfigureAwait(false);
        var pools = Parse(output);
        if (exitCode != 0 && pools.Count == 0)
        {
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"zpool status -p exited with code {exitCode}"));
        }

        foreach (var pool in pools)
        {
            await request.WriteLineAsync(pool.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Parses the "pool: NAME" lines, the "NAME STATE READ WRITE CKSUM" line of each vdev, and the "errors: N data errors" lines.
    /// </summary>
    private static List<ZfsPoolErrors> Parse(string output)
    {
        var pools = new List<ZfsPoolErrors>();
        foreach (var line in output.Split('\n'))
        {
            switch (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            {
                case ["pool:", _, ..]:
                    pools.Add(new ZfsPoolErrors(line.Split(':', 2)[1].Trim(), 0, 0));
                    break;
                case ["errors:", var count, "data", ..] when pools.Count > 0:
                    pools[^1] = pools[^1] with { DataErrors = ParseCount(count) };
                    break;
                case [_, "ONLINE" or "DEGRADED" or "FAULTED" or "OFFLINE" or "UNAVAIL" or "REMOVED", var read, var write, var checksum, ..]
                    when pools.Count > 0:
                    pools[^1] = pools[^1] with
                    {
                        DeviceErrors = pools[^1].DeviceErrors + ParseCount(read) + ParseCount(write)
                        + ParseCount(checksum)
                    };
                    break;
            }
        }

        return pools;

        static long ParseCount(string text) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : 0;
    }
}

/// <param name="DeviceErrors">
/// The total read, write and checksum errors of all vdevs since the pool was imported or cleared with <c>zpool clear</c>.
/// </param>
/// <param name="DataErrors">The number of blocks that could not be repaired.</param>
internal sealed record ZfsPoolErrors(string Pool, long DeviceErrors, long DataErrors)
{
    public string ToJson() => new JsonObject { ["pool"] = Pool, ["device"] = DeviceErrors, ["data"] = DataErrors }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">The JSON is malformed.</exception>
    public static ZfsPoolErrors Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new ZfsPoolErrors((string?)fields?["pool"] ?? "", (long?)fields?["device"] ?? 0, (long?)fields?["data"] ?? 0);
    }
}
