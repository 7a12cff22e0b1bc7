using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Changes;

/// <summary>Reads the events that are not stored as metrics for one <see cref="HostEventsRequest"/>.</summary>
internal sealed class HostEventReader(HostEventsRequest request, TimeProvider time)
{
    public const int MaxEventsPerSource = 200;

    /// <summary>Units that start for every login or helper request.</summary>
    private static readonly string[] IgnoredUnitPrefixes = ["clustermonitor-helper", "user@", "user-runtime-dir@"];

    private readonly HostEvents _result = new();

    /// <summary>Reads on a dedicated thread, so that a slow disk cannot delay samples.</summary>
    public void Reply(IMachine machine, JobRegistry? jobs, string nodeId, IActorRef seed, IActorRef sender)
    {
        _ = DedicatedThread.Run(() => Read(machine, jobs?.All ?? [])).PipeTo(
            seed,
            sender,
            CreateResponse,
            e => CreateResponse(new HostEvents { Notes = { $"The agent failed to read events: {e.Message}" } }));

        HostEventsResponse CreateResponse(HostEvents result) => new() { NodeId = nodeId, RequestId = request.RequestId, Result = result };
    }

    public HostEvents Read(IMachine machine, IReadOnlyCollection<Job> jobs)
    {
        var jobUnits = jobs.SelectMany(job => new[] { job.Name, job.Name + ".service" }).ToHashSet(StringComparer.Ordinal);
        Add("jobs", () => jobs.SelectMany(job => job.Runs.Select(run => ToEvent(job.Name, run))).OrderBy(e => e.TimeMs));
        Add("containers", () => GetStarts(machine.CreateContainerTable(), ChangeEventKind.Container, "container"));
        Add("units", () => GetUnitEvents(machine).Where(e =>
            !jobUnits.Contains(e.Subject) && !IgnoredUnitPrefixes.Any(prefix => e.Subject.StartsWith(prefix, StringComparison.Ordinal))));
        Add("the dpkg log", () => GetPackageChanges(machine.LogDirectory));
        return _result;
    }

    /// <param name="read">Returns the events of the source, oldest first.</param>
    private void Add(string source, Func<IEnumerable<ChangeEvent>> read)
    {
        try
        {
            var events = read().Where(e => e.TimeMs >= request.FromMs && e.TimeMs <= request.ToMs)
                .TakeLast(MaxEventsPerSource + 1).ToList();
            _result.Events.Add(events.TakeLast(MaxEventsPerSource));
            if (events.Count > MaxEventsPerSource)
            {
                _result.Notes.Add($"Only the newest {MaxEventsPerSource} events were read from {source}.");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            _result.Notes.Add($"Events from {source} are missing: {e.Message}");
        }
    }

    private IEnumerable<ChangeEvent> GetPackageChanges(string? logDirectory)
    {
        var files = DpkgLogReader.FindFiles(logDirectory);
        if (files.Count == 0)
        {
            _result.Notes.Add("Package changes are missing: the node has no dpkg log.");
        }

        return files.Where(file => file.Length > 0 && new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds() >= request.FromMs)
            .SelectMany(file => DpkgLogReader.Read(file, time.LocalTimeZone));
    }

    private IEnumerable<ChangeEvent> GetUnitEvents(IMachine machine) => machine.UnitStops
        .Select(s => new ChangeEvent { TimeMs = s.TimeMs, Kind = ChangeEventKind.Unit, Subject = s.Name, Text = $"unit {s.Name} stopped" })
        .Concat(GetStarts(machine.CreateUnitTable(), ChangeEventKind.Unit, "unit"))
        .OrderBy(e => e.TimeMs);

    private IEnumerable<ChangeEvent> GetStarts(ILiveTable table, ChangeEventKind kind, string noun) =>
        ((WorkloadList)table.CreateSnapshot(time)).Workloads
            .OrderBy(w => w.StartedMs)
            .Select(w => new ChangeEvent { TimeMs = w.StartedMs, Kind = kind, Subject = w.Name, Text = $"{noun} {w.Name} started" });

    /// <summary>Describes a run as of the end of the range. Job output is omitted, because events go into notifications.</summary>
    private ChangeEvent ToEvent(string job, JobRun run)
    {
        var (timeMs, kind, text) = run.EndedMs == 0 || run.EndedMs > request.ToMs
            ? (Math.Max(run.StartedMs, request.ToMs), ChangeEventKind.Job, $"running for {Durations.Format(request.ToMs - run.StartedMs)}")
            : run.ExitCode == 0 ? (run.EndedMs, ChangeEventKind.Job, $"finished after {Durations.Format(run.DurationMs)}")
            : (run.EndedMs, ChangeEventKind.JobFailure, $"failed with exit code {run.ExitCode}");
        return new ChangeEvent { TimeMs = timeMs, Kind = kind, Subject = job, Text = $"job {job} {text}" };
    }
}
