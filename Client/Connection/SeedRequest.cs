namespace ClusterMonitor.Client.Connection;

/// <summary>A one-time or periodic request to the seed.</summary>
/// <param name="Key">
/// Identifies the request. A request with a new key is sent immediately. For an existing key, the latest message is sent when the request
/// is next due.
/// </param>
/// <param name="Request">A message defined in dashboard.proto or alerts.proto.</param>
/// <param name="OnResponse">The callback invoked on the UI thread with the response, a rejection, or <see cref="RequestFailed"/>.</param>
internal sealed record SeedRequest(string Key, object Request, Action<object> OnResponse)
{
    /// <summary>Gets the delay between a response and the next request, or null to send the request only once.</summary>
    public TimeSpan? Interval { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Gets the queue name. Requests in the same queue are sent sequentially. If empty, the request is sent independently.
    /// </summary>
    public string QueueName { get; init; } = "";

    /// <summary>
    /// Gets a value indicating whether the polling interval increases with the response time. Throttling prevents an idle view from keeping
    /// the seed's disk busy.
    /// </summary>
    public bool IsThrottled { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>Gets a value indicating whether the seed is considered unavailable when this request fails.</summary>
    public bool IsRequired { get; init; }
}

internal sealed record RequestFailed(string Reason);

/// <param name="Requests">The requests in priority order.</param>
/// <param name="HandledCount">The number of responses that had been handled when this instance was created.</param>
internal sealed record ActiveRequests(IReadOnlyList<SeedRequest> Requests, long HandledCount);
