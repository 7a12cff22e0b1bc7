using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.Fleet.Forecasts;

internal readonly record struct GrowthPoint(long TimeMs, double Value);

/// <summary>A period of steady growth.</summary>
internal sealed record Growth(GrowthPoint First, GrowthPoint Last)
{
    public double Amount => Last.Value - First.Value;

    public long DurationMs => Last.TimeMs - First.TimeMs;

    /// <summary>Gets the mean growth per second.</summary>
    public double Rate => Amount * 1000 / DurationMs;

    /// <summary>Returns a text such as <c>grew steadily from 20% to 45% in the last 25m</c>.</summary>
    /// <param name="atMs">The time that the text refers to.</param>
    public string Describe(string unit, long atMs)
    {
        var growth = $"grew steadily from {Quantity.Format(First.Value, unit)} to {Quantity.Format(Last.Value, unit)}";

        // Slow growth does not reach a new peak in every step.
        var isOngoing = atMs - Last.TimeMs <= Math.Max(2 * ArchiveIntervals.MinuteMs, DurationMs / 20);
        return isOngoing
            ? $"{growth} in the last {FormatMinutes(atMs - First.TimeMs)}"
            : $"{growth} in {FormatMinutes(DurationMs)}, until {FormatMinutes(atMs - Last.TimeMs)} earlier";
    }

    private static string FormatMinutes(long durationMs) =>
        Durations.Format(ArchiveIntervals.Floor(durationMs + (ArchiveIntervals.MinuteMs / 2), ArchiveIntervals.MinuteMs));
}
