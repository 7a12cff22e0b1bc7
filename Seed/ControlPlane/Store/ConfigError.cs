namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>A configuration request was rejected.</summary>
/// <param name="reason">Determines the HTTP status code. <see cref="QueryRefusal.Unspecified"/> indicates invalid input.</param>
internal sealed class ConfigError(QueryRefusal reason, string message, Exception? cause = null) : UserError(message, cause)
{
    public QueryRefusal Reason => reason;

    /// <summary>
    /// Gets the entry, with secrets redacted, if the database did not confirm the commit. The entry may have been stored.
    /// </summary>
    public ConfigItem? UnconfirmedItem { get; init; }

    public bool IsInvalidName { get; init; }

    public QueryRefused ToResponse() =>
        new() { Reason = reason, Text = Message, Field = Field, Detail = Detail, IsInvalidName = IsInvalidName };
}
