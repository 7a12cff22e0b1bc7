namespace ClusterMonitor.NodeAgent.Helper.Btrfs;

/// <param name="Generation">The number of the latest transaction.</param>
/// <param name="UnallocatedBytes">The space that is not allocated to a chunk, by device ID.</param>
internal sealed record BtrfsInfo(long Generation, IReadOnlyDictionary<long, long> UnallocatedBytes)
{
    /// <summary>Parses the generation, followed by the ID and the unallocated bytes of each device.</summary>
    /// <exception cref="FormatException">The line has a different format.</exception>
    public static BtrfsInfo Parse(string line)
    {
        var numbers = Array.ConvertAll(line.Split(' '), field => long.Parse(field, CultureInfo.InvariantCulture));
        if (numbers.Length % 2 == 0)
        {
            throw new FormatException($"unexpected response from the helper: {line}");
        }

        return new BtrfsInfo(numbers[0], numbers.Skip(1).Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]));
    }

    public string Format() => string.Join(' ', UnallocatedBytes.SelectMany(pair => new[] { pair.Key, pair.Value }).Prepend(Generation));
}
