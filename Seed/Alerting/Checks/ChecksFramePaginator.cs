namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>Splits a check list that exceeds the message size limit into pages ordered by name.</summary>
internal static class ChecksFramePaginator
{
    /// <summary>The space reserved for the Akka.Remote envelope and the paging fields.</summary>
    private const int ReservedBytes = 4096;

    /// <summary>Reduces the frame to one page and returns it. A page contains at least one check if any remain.</summary>
    /// <param name="after">The name of the last check on the previous page, or empty for the first page.</param>
    public static ChecksFrame TrimToPage(ChecksFrame frame, string after, int maxFrameBytes)
    {
        var remaining = frame.Checks.Where(check => string.CompareOrdinal(check.Name, after) > 0).ToList();
        frame.Checks.Clear();
        var bytes = ReservedBytes + frame.CalculateSize();
        foreach (var check in remaining)
        {
            // The field tag takes one byte.
            bytes += 1 + CodedOutputStream.ComputeMessageSize(check);
            if (bytes > maxFrameBytes && frame.Checks.Count > 0)
            {
                frame.Next = frame.Checks[^1].Name;
                frame.Problem = "the check list is incomplete; upgrade this client to see all checks";
                break;
            }

            frame.Checks.Add(check);
        }

        return frame;
    }
}
