using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Outputs;

/// <summary>A system that gets samples, changes of state and alerts: a message bus, a collector.</summary>
internal interface IOutput
{
    /// <summary>Where it leads, for people, without secrets: <c>RabbitMQ at mq.example.org:5671</c>.</summary>
    string Where { get; }

    /// <summary>Interval of samples; null: it gets none.</summary>
    TimeSpan? SampleEvery { get; }

    /// <summary>Sends until it is cancelled or fails. An exception is the reason; the runner calls this again after a pause.</summary>
    Task RunAsync(OutputRun run, CancellationToken token);

    /// <summary>Sends an empty message to test the settings.</summary>
    Task TryAsync(SecretRedactor vault, CancellationToken token);
}

/// <summary>A failure with a message for operators.</summary>
internal sealed class OutputException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The text for operators.</summary>
    public static string Reason(Exception e) => e is OutputException ? e.Message : Receiver.Reason(e);
}
