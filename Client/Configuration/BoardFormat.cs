namespace ClusterMonitor.Client.Configuration;

/// <summary>The names that occur in the definition of a board.</summary>
internal static class BoardFormat
{
    public const string Kind = "boards";
    public const string Heading = "heading";
    public const string Line = "line";
    public const string Value = "value";
    public const string Bars = "bars";
    public const string Table = "table";
    public const string Last = "last";
    public const string LastKnown = "last-known";
    public const string Mean = "mean";
    public const string Sum = "sum";
    public const string Min = "min";
    public const string Max = "max";
    public const string NodeVariable = "node";
    public const string ApplicationVariable = "application";
    public const string DevicesBoard = "devices";
    public const string KubernetesBoard = "kubernetes";
    public const string StoredMetricField = "stored-metric";
    public const int MaxStoredMetrics = 10_000;
    public const int GridColumns = 24;

    /// <summary>The maximum number of panels that one request evaluates, which keeps the response below the message size limit.</summary>
    public const int MaxPanelsPerRequest = 24;

    /// <summary>The number of points that clients request. It is the same for all of them, so that they share the seed's results.</summary>
    public const int Points = 300;

    public static readonly string[] Types = [Line, Value, Bars, Table, Heading];
    public static readonly string[] Reducers = [Last, LastKnown, Mean, Sum, Min, Max];
}
