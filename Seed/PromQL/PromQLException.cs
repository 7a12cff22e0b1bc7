namespace ClusterMonitor.Seed.PromQL;

/// <summary>The error types of the Prometheus HTTP API that a query can cause.</summary>
internal enum QueryErrorKind
{
    /// <summary>The expression or the time range is invalid.</summary>
    BadData,

    /// <summary>The expression cannot be evaluated on the selected data, or it exceeds a limit.</summary>
    Execution,
}

/// <param name="position">The zero-based character offset of a syntax or type error, or -1.</param>
internal sealed class PromQLException(QueryErrorKind kind, string message, int position = -1) : Exception(message)
{
    public QueryErrorKind Kind => kind;

    public int Position => position;
}
