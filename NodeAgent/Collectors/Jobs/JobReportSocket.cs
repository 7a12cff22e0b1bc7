using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// Carries run reports from <c>agent job</c> to the local agent, as one JSON object per message. Any local user can send reports.
/// </summary>
/// <param name="socketPath">The socket path, which identifies a named pipe on Windows.</param>
internal sealed class JobReportSocket(IProgramRunner programs, string socketPath)
{
    public const string SocketPathKey = "monitor.agent.jobs-socket";

    private const int MaxMessageBytes = 4096;

    /// <summary>
    /// Starts listening for reports. Returns null if the socket cannot be created or is in use. In that case, jobs can be reported only
    /// over HTTP.
    /// </summary>
    public IDisposable? Listen(JobRegistry jobs, Action<string> log)
    {
        try
        {
            var loop = new BackgroundLoop("job report", log, error => ReportError(error, jobs));
            return programs.Listen(socketPath, MaxMessageBytes, message => loop.RunOnce(() => HandleMessage(message.Span, jobs)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException)
        {
            log($"Failed to listen for job reports on {socketPath}: {e.Message}");
            return null;
        }
    }

    /// <summary>Reports the start or end of a run. Returns false if no agent is listening.</summary>
    /// <param name="durationMs">The duration of the run, or null to report a start.</param>
    public bool TrySendReport(string job, int exitCode, long? durationMs, string output) =>
        programs.TrySend(socketPath, Encoding.UTF8.GetBytes(new JsonObject
        {
            ["job"] = job,
            ["started"] = durationMs is null,
            ["exit_code"] = exitCode,
            ["duration_ms"] = Math.Max(1, durationMs ?? 1),
            ["output"] = output,
        }.ToJsonString()));

    /// <summary>Requests the removal of a job. Returns false if no agent is listening.</summary>
    public bool TrySendRemove(string job) =>
        programs.TrySend(socketPath, Encoding.UTF8.GetBytes(new JsonObject { ["forget"] = job }.ToJsonString()));

    private static void ReportError(string error, JobRegistry jobs)
    {
        if (error.Length > 0)
        {
            jobs.SetError(JobSource.Local, error);
        }
    }

    private static void HandleMessage(ReadOnlySpan<byte> message, JobRegistry jobs)
    {
        if ((message.Length > MaxMessageBytes ? $"report exceeds {MaxMessageBytes} bytes" : ApplyMessage(message, jobs)) is { } error)
        {
            jobs.SetError(JobSource.Local, error);
        }
    }

    /// <summary>Applies an untrusted message from a local user. Returns an error message if it is not a valid report.</summary>
    private static string? ApplyMessage(ReadOnlySpan<byte> message, JobRegistry jobs)
    {
        const string InvalidReportMessage = "invalid report; expected a JSON object such as {\"job\": \"backup\", \"exit_code\": 0}";
        try
        {
            var report = message.IsEmpty ? null : JsonNode.Parse(message) as JsonObject;
            if ((string?)report?["job"] is { } job)
            {
                var started = (bool?)report["started"] ?? false;
                var exitCode = (int?)report["exit_code"] ?? 0;
                jobs.Report(job, started, exitCode, (long?)report["duration_ms"] ?? 0, (string?)report["output"] ?? "");
            }
            else if ((string?)report?["forget"] is { } name)
            {
                jobs.Remove(name);
            }
            else if (!message.IsEmpty)
            {
                return InvalidReportMessage;
            }

            return null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            return InvalidReportMessage;
        }
    }
}
