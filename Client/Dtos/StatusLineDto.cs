using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

/// <summary>The status line of a board. Contains only counts so that a wall screen does not expose names outside its board.</summary>
internal sealed record StatusLineDto(string Severity, string Text)
{
    public static StatusLineDto From(FleetState fleet)
    {
        var upCount = fleet.Counts.GetCount(AvailabilityState.AvailabilityUp);
        List<string> clauses = [$"{upCount} of {Quantity.FormatCount(fleet.Counts.ActiveCount, "node")} up"];
        if (fleet.Status is not { } status)
        {
            return new StatusLineDto("warning", $"{clauses[0]}, status of checks and alerts unknown");
        }

        if (fleet.Counts.RetiringCount > 0)
        {
            clauses.Add($"{fleet.Counts.RetiringCount} retiring");
        }

        if (fleet.ChecksDown > 0)
        {
            clauses.Add($"{Quantity.FormatCount(fleet.ChecksDown, "check")} down");
        }

        if (status.ProblemCount > 0)
        {
            clauses.Add(Quantity.FormatCount(status.ProblemCount, "open problem"));
        }

        return new StatusLineDto(new StatusDto(fleet, status).Severity, string.Join(", ", clauses));
    }
}
