namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Limits the size of the deliveries in a list of alerts, so that the list fits in a frame.</summary>
internal static class DeliveryBudget
{
    /// <summary>Leaves 2.5 MiB of the default frame size for the other fields of 3,500 alerts.</summary>
    private const int MaxBytes = 1536 * 1024;

    /// <summary>The encoded size of a delivery's state and time, and of the tags and lengths.</summary>
    private const int FixedBytes = 16;

    /// <summary>The encoded size of the tag and length of a string.</summary>
    private const int StringHeaderBytes = 3;

    /// <summary>Returns how many of the alerts can be listed with the state of every delivery.</summary>
    public static int GetMaxAlerts(IEnumerable<AlertInfo> alerts) => MaxBytes / alerts.Select(GetStateBytes).Append(1).Max();

    /// <summary>Replaces the alerts whose errors and recipients exceed the budget with copies that lack them. States are kept.</summary>
    /// <param name="alerts">At most <see cref="GetMaxAlerts"/> alerts that have deliveries, the most important first.</param>
    public static void RemoveExcessDetails(List<AlertInfo> alerts)
    {
        var remainingBytes = MaxBytes - alerts.Sum(GetStateBytes);
        for (var i = 0; i < alerts.Count; i++)
        {
            var detailBytes = DeliveryFormatter.GetAll(alerts[i]).Sum(GetDetailBytes);
            if (detailBytes <= remainingBytes)
            {
                remainingBytes -= detailBytes;
            }
            else if (detailBytes > 0)
            {
                alerts[i] = WithoutDetails(alerts[i]);
            }
        }
    }

    private static int GetStateBytes(AlertInfo alert) =>
        DeliveryFormatter.GetAll(alert).Sum(delivery => FixedBytes + Encoding.UTF8.GetByteCount(delivery.Receiver))
        + alert.Notified.Sum(GetStringBytes)
        + alert.Suppressions.Sum(suppression => StringHeaderBytes + suppression.CalculateSize())
        + alert.DelayReasons.Sum(GetStringBytes);

    private static int GetDetailBytes(AlertDelivery delivery) =>
        GetStringBytes(delivery.Error) + (delivery.Recipients.Count > 0 ? delivery.Recipients.Sum(GetStringBytes) : 0);

    private static int GetStringBytes(string text) => text.Length > 0 ? StringHeaderBytes + Encoding.UTF8.GetByteCount(text) : 0;

    private static AlertInfo WithoutDetails(AlertInfo alert)
    {
        var copy = alert.Clone();
        foreach (var delivery in DeliveryFormatter.GetAll(copy))
        {
            delivery.Error = "";
            delivery.Recipients.Clear();
        }

        return copy;
    }
}
