namespace ClusterMonitor.Tui.Views.Alerts;

/// <summary>Lays out the deliveries of an alert in a limited number of rows.</summary>
internal static class DeliveryLines
{
    /// <summary>Returns the number of rows needed to show each delivery and the start of its error.</summary>
    public static int GetPreferredHeight(AlertInfo alert) =>
        DeliveryFormatter.GetAll(alert).Sum(delivery => delivery.Error.Length > 0 ? 2 : 1);

    /// <summary>Uses one row per delivery and wraps errors onto unused rows. The last row summarizes deliveries that do not fit.</summary>
    public static IEnumerable<(string Text, bool IsFailure)> Arrange(AlertInfo alert, Clock clock, int width, int height)
    {
        List<AlertDelivery> deliveries = [.. DeliveryFormatter.OrderByUrgency(alert)];
        var listedCount = deliveries.Count <= height ? deliveries.Count : Math.Max(0, height - 1);
        var spareRows = Math.Max(0, height - deliveries.Count);
        var remainingFailures = deliveries.Count(DeliveryFormatter.IsFailure);
        foreach (var delivery in deliveries.Take(listedCount))
        {
            var isFailure = DeliveryFormatter.IsFailure(delivery);
            var extraRows = isFailure ? (int)Math.Ceiling((double)spareRows / remainingFailures--) : spareRows;
            var lines = Wrap(DeliveryFormatter.Format(alert, delivery, clock), width, 1 + extraRows);
            spareRows -= lines.Count - 1;
            foreach (var line in lines)
            {
                yield return (line, isFailure);
            }
        }

        if (deliveries[listedCount..] is [var first, ..] rest)
        {
            yield return (DeliveryFormatter.Summarize(rest), DeliveryFormatter.IsFailure(first));
        }
    }

    /// <summary>Wraps the text. The last line contains all remaining text, so that it is truncated with an ellipsis when drawn.</summary>
    private static List<string> Wrap(string text, int width, int maxLines)
    {
        const string Indent = "  ";
        var lines = TextWrapper.Wrap(text, Math.Max(1, width - Indent.Length), maxLines);
        return [.. lines.Select((line, i) => i == 0 ? line : Indent + line)];
    }
}
