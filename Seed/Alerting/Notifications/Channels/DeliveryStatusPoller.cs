namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>Waits a few seconds for the final status of a test notification that a service has queued.</summary>
internal static class DeliveryStatusPoller
{
    private const int MaxRequests = 6;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <param name="getStatus">Returns the final result, or null if the status is pending or cannot be read.</param>
    /// <returns>The final result, or a success if there is none in time, because the service has accepted the message.</returns>
    public static async Task<DeliveryResult> WaitAsync(
        string service, Func<Task<DeliveryResult?>> getStatus, TimeProvider clock, CancellationToken cancellationToken)
    {
        var unconfirmed = DeliveryResult.Delivered($"{service} has not confirmed the delivery; check its logs");
        try
        {
            for (var i = 0; i < MaxRequests; i++)
            {
                await Task.Delay(i == 0 ? TimeSpan.Zero : Interval, clock, cancellationToken).ConfigureAwait(false);
                if (await getStatus().ConfigureAwait(false) is { } result)
                {
                    return result;
                }
            }

            return unconfirmed;
        }
        catch (OperationCanceledException)
        {
            return unconfirmed;
        }
    }
}
