namespace ClusterMonitor.Client;

/// <summary>A question to the seed, asked once or again and again.</summary>
/// <param name="Key">Identifies it: a new key is asked at once, a known one when its time has come, with its newest request.</param>
/// <param name="Request">A message of dashboard.proto or alerts.proto.</param>
/// <param name="Answered">Called with the answer, on the thread that draws; also with a refusal, or <see cref="RequestFailed"/>.</param>
internal sealed record SeedRequest(string Key, object Request, Action<object> Answered)
{
    /// <summary>How long after an answer it is asked again; null: never.</summary>
    public TimeSpan? Every { get; init; }

    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Questions of one lane are asked one after the other; empty: independent of all others.</summary>
    public string Lane { get; init; } = "";

    /// <summary>Asked the less often the longer an answer takes: what is left open must not keep the seed's disk busy.</summary>
    public bool Gentle { get; init; }

    public bool Held { get; init; }

    /// <summary>Without an answer to this one the seed counts as gone.</summary>
    public bool Vital { get; init; }
}

internal sealed record RequestFailed(string Why);

/// <param name="Questions">In the order in which they matter.</param>
/// <param name="Handled">How many answers have been handled when it was made.</param>
internal sealed record ActiveRequests(IReadOnlyList<SeedRequest> Questions, long Handled);
