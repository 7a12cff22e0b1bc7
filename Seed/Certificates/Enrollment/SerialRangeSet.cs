namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>An inclusive range of hexadecimal certificate serial numbers.</summary>
/// <param name="Expires">The latest expiration time of the certificates in the range.</param>
internal sealed record SerialRange(string First, string Last, DateTimeOffset Expires);

/// <summary>
/// An immutable set of serial numbers. A seed issues consecutive serial numbers until it restarts, so the number of ranges depends on the
/// certificates that remain in use rather than on the size of the set.
/// </summary>
internal sealed class SerialRangeSet
{
    private readonly UInt128[] _starts;

    private SerialRangeSet(List<SerialRange> ranges)
    {
        Ranges = ranges;
        _starts = [.. ranges.Select(range => Parse(range.First))];
    }

    public static SerialRangeSet Empty { get; } = new([]);

    /// <summary>Gets the disjoint ranges in ascending order.</summary>
    public IReadOnlyList<SerialRange> Ranges { get; }

    public bool Contains(string serial)
    {
        if (!TryParse(serial, out var value))
        {
            return false;
        }

        var index = Array.BinarySearch(_starts, value);
        return index >= 0 || (~index > 0 && value <= Parse(Ranges[~index - 1].Last));
    }

    /// <summary>Returns the same instance if nothing changed.</summary>
    public SerialRangeSet Union(IEnumerable<SerialRange> ranges)
    {
        var merged = new List<SerialRange>();
        foreach (var range in Ranges.Concat(ranges).OrderBy(range => Parse(range.First)))
        {
            if (merged is not [.., var previous] || Parse(range.First) > Parse(previous.Last) + 1)
            {
                merged.Add(range);
                continue;
            }

            merged[^1] = new SerialRange(
                previous.First,
                Parse(range.Last) > Parse(previous.Last) ? range.Last : previous.Last,
                range.Expires > previous.Expires ? range.Expires : previous.Expires);
        }

        return merged.SequenceEqual(Ranges) ? this : new SerialRangeSet(merged);
    }

    public SerialRangeSet RemoveExpired(DateTimeOffset cutoff) => new([.. Ranges.Where(range => range.Expires >= cutoff)]);

    private static bool TryParse(string serial, out UInt128 value) =>
        UInt128.TryParse(serial, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);

    private static UInt128 Parse(string serial) => TryParse(serial, out var value)
        ? value
        : throw new UserError($"invalid serial number \"{serial}\" in enrolment.json; restore the file from a backup");
}
