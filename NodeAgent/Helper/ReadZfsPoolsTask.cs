using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the error counts and the usage of each ZFS pool as JSON lines (see <see cref="ZfsPoolStatus"/>).</summary>
internal static class ReadZfsPoolsTask
{
    // Both commands must finish within the time limit of the task.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    public static async Task RunAsync(HelperRequest request)
    {
        var names = await FindResponsivePoolsAsync(request).ConfigureAwait(false);
        if (names.Count == 0 || SystemTool.Find(request.Root, "zpool") is not { } zpool)
        {
            return;
        }

        // -p prints exact counts. JSON output is not used because it requires OpenZFS 2.3.
        var (exitCode, output) = await zpool.RunAsync(["status", "-p", .. names], Timeout, request.CancellationToken).ConfigureAwait(false);
        var pools = Parse(output);
        if (exitCode != 0 && pools.Count == 0)
        {
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"zpool status -p exited with code {exitCode}"));
        }

        var usageByPool = await ReadUsageAsync(request, names).ConfigureAwait(false);
        foreach (var pool in pools)
        {
            var (size, allocated) = usageByPool.GetValueOrDefault(pool.Pool);
            var status = pool with { SizeBytes = size, AllocatedBytes = allocated };
            await request.WriteLineAsync(status.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>Omits suspended pools, because zpool can block on one until its disks return. Reading the state takes no lock.</summary>
    private static async Task<List<string>> FindResponsivePoolsAsync(HelperRequest request)
    {
        var parent = $"{request.Root}/proc/spl/kstat/zfs";
        var directories = Directory.Exists(parent) ? Directory.GetDirectories(parent) : [];
        var names = new List<string>();
        foreach (var directory in directories.Where(d => File.Exists($"{d}/state")).Order(StringComparer.Ordinal))
        {
            var state = await File.ReadAllTextAsync($"{directory}/state", request.CancellationToken).ConfigureAwait(false);
            var name = Path.GetFileName(directory);
            if (state.Trim() != "SUSPENDED" && !ZfsPoolStatus.IsTemporary(name))
            {
                names.Add(name);
            }
        }

        return names;
    }

    /// <summary>
    /// Reads the usage of each root dataset, which includes snapshots, volumes and reservations. The size in zpool list also counts
    /// parity, special vdevs and reserved space, so writes can fail long before it is used up.
    /// </summary>
    /// <remarks>A failure must not discard the error counts. The collector reports an error if an available pool has no size.</remarks>
    private static async Task<Dictionary<string, (long Size, long Allocated)>> ReadUsageAsync(HelperRequest request, List<string> names)
    {
        if (SystemTool.Find(request.Root, "zfs") is not { } zfs)
        {
            return [];
        }

        string[] arguments = ["list", "-H", "-p", "-o", "name,used,available", .. names];
        string output;
        try
        {
            (_, output) = await zfs.RunAsync(arguments, Timeout, request.CancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!request.CancellationToken.IsCancellationRequested)
        {
            return [];
        }

        var usageByPool = new Dictionary<string, (long Size, long Allocated)>(StringComparer.Ordinal);
        foreach (var line in output.Split('\n'))
        {
            if (line.Split('\t') is [var name, var used, var available])
            {
                usageByPool[name] = (ParseCount(used) + ParseCount(available), ParseCount(used));
            }
        }

        return usageByPool;
    }

    /// <summary>
    /// Parses the "pool: NAME" lines, the "NAME STATE READ WRITE CKSUM" line of each vdev, and the "errors: N data errors" lines.
    /// </summary>
    private static List<ZfsPoolStatus> Parse(string output)
    {
        var pools = new List<ZfsPoolStatus>();
        foreach (var line in output.Split('\n'))
        {
            switch (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            {
                case ["pool:", _, ..]:
                    pools.Add(new ZfsPoolStatus(line.Split(':', 2)[1].Trim(), 0, 0));
                    break;
                case ["errors:", var count, "data", ..] when pools.Count > 0:
                    pools[^1] = pools[^1] with { DataErrors = ParseCount(count) };
                    break;
                case [_, "ONLINE" or "DEGRADED" or "FAULTED" or "OFFLINE" or "UNAVAIL" or "REMOVED", var read, var write, var checksum, ..]
                    when pools.Count > 0:
                    var errors = ParseCount(read) + ParseCount(write) + ParseCount(checksum);
                    pools[^1] = pools[^1] with { DeviceErrors = pools[^1].DeviceErrors + errors };
                    break;
            }
        }

        return pools;
    }

    private static long ParseCount(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : 0;
}

/// <param name="DeviceErrors">
/// The total read, write and checksum errors of all vdevs since the pool was imported or cleared with <c>zpool clear</c>.
/// </param>
/// <param name="DataErrors">The number of blocks that could not be repaired.</param>
internal sealed record ZfsPoolStatus(string Pool, long DeviceErrors, long DataErrors)
{
    /// <summary>Gets the usable size of the pool, or 0 if it is unknown.</summary>
    public long SizeBytes { get; init; }

    public long AllocatedBytes { get; init; }

    /// <summary>While <c>zpool import</c> scans a pool, the kernel lists it under a name that starts with "$import".</summary>
    public static bool IsTemporary(string pool) => pool.StartsWith('$');

    public string ToJson() => new JsonObject
    {
        ["pool"] = Pool,
        ["device"] = DeviceErrors,
        ["data"] = DataErrors,
        ["size"] = SizeBytes,
        ["allocated"] = AllocatedBytes,
    }.ToJsonString();

    /// <exception cref="System.Text.Json.JsonException">The JSON is malformed.</exception>
    public static ZfsPoolStatus Parse(string json)
    {
        var fields = JsonNode.Parse(json);
        return new ZfsPoolStatus((string?)fields?["pool"] ?? "", (long?)fields?["device"] ?? 0, (long?)fields?["data"] ?? 0)
        {
            SizeBytes = (long?)fields?["size"] ?? 0,
            AllocatedBytes = (long?)fields?["allocated"] ?? 0,
        };
    }
}
