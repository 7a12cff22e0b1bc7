namespace ClusterMonitor.Client.Formatting;

internal static class ForecastFormatter
{
    /// <summary>Returns a text such as <c>full in 1h 24m, growing since 14:32</c>, or an empty string if no date is forecast.</summary>
    public static string Format(FilesystemForecast? forecast, Clock clock)
    {
        if (forecast is not { FullMs: > 0 })
        {
            return "";
        }

        var full = FormatRemaining(forecast.FullMs - clock.SeedNowMs);
        if (forecast.GrowingSinceMs == 0)
        {
            return full;
        }

        var start = clock.FormatShortTime(forecast.GrowingSinceMs, stackalloc char[Quantity.BufferSize]);
        return $"{full}, growing since {start}{(forecast.MayHaveStartedEarlier ? " or earlier" : "")}";
    }

    public static string FormatRemaining(long remainingMs) => remainingMs > 0 ? $"full in {Durations.Format(remainingMs)}" : "full";
}
