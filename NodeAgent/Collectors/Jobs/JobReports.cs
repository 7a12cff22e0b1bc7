using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>How <c>NodeAgent job</c> reports runs to the agent of this machine: a JSON object in each message. All users may.</summary>
/// <param name="place">A path; on Windows it names a pipe.</param>
internal sealed class JobReports(ILocalPrograms programs, string place)
{
    public const string PlaceKey = "monitor.agent.jobs-socket";

    private const int MostBytes = 4096;

    /// <summary>Null: it can't be made, or another agent has it. Then jobs are reported over HTTP only.</summary>
    public IDisposable? Listen(JobRegistry jobs, Action<string> log)
    {
        try
        {
            return programs.Listen(place, MostBytes, message => Take(message.Span, jobs));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException)
        {
            log($"{place}: NodeAgent job can't report runs here: {e.Message}");
            return null;
        }
    }

    /// <summary>Reports a start, or an end. False: no agent listens there.</summary>
    /// <param name="durationMs">Null: it starts.</param>
    public bool Report(string job, int exitCode, long? durationMs, string output) =>
        programs.Send(place, Encoding.UTF8.GetBytes(new JsonObject
        {
            ["job"] = job,
            ["started"] = durationMs is null,
            ["exit_code"] = exitCode,
            ["duration_ms"] = Math.Max(1, durationMs ?? 1),
            ["output"] = output,
        }.ToJsonString()));

    /// <summary>Asks the agent to remove a job. False: no agent listens there.</summary>
    public bool Forget(string job) => programs.Send(place, Encoding.UTF8.GetBytes(new JsonObject { ["forget"] = job }.ToJsonString()));

    private static void Take(ReadOnlySpan<byte> message, JobRegistry jobs)
    {
        if ((message.Length > MostBytes ? $"a report is larger than {MostBytes} bytes" : Apply(message, jobs)) is { } error)
        {
            jobs.SetError(JobSource.Local, error);
        }
    }

    /// <summary>Returns the error if the message is not a report. Any local user can send anything.</summary>
    private static string? Apply(ReadOnlySpan<byte> message, JobRegistry jobs)
    {
        const string Invalid = "a report is not a JSON object like {\"job\": \"backup\", \"exit_code\": 0}";
        try
        {
            var report = message.IsEmpty ? null : JsonNode.Parse(message) as JsonObject;
            if ((string?)report?["job"] is { } job)
            {
                var started = (bool?)report["started"] ?? false;
                var code = (int?)report["exit_code"] ?? 0;
                jobs.Report(job, started, code, (long?)report["duration_ms"] ?? 0, (string?)report["output"] ?? "");
            }
            else if ((string?)report?["forget"] is { } name)
            {
                jobs.Forget(name);
            }
            else if (!message.IsEmpty)
            {
                return Invalid;
            }

            return null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            return Invalid;
        }
    }
}
