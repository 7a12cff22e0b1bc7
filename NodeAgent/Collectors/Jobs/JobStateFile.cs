using static System.FormattableString;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// Persists jobs as tab-separated lines that start with the job name. A summary line continues with the first start time, the maximum and
/// expected intervals and the literal <c>job</c>. A source line continues with the literal <c>source</c> and the source name. A run line
/// continues with the start time, end time and exit code.
/// </summary>
internal static class JobStateFile
{
    /// <summary>These names are part of the file format and must not change if the enum members are renamed.</summary>
    private static readonly Dictionary<JobSource, string> SourceNames = new()
    {
        [JobSource.Local] = "Local",
        [JobSource.Api] = "Api",
        [JobSource.Timer] = "Timer",
    };

    /// <param name="error">The reason why the file cannot be read, or null.</param>
    public static ImmutableSortedDictionary<string, Job> Read(string? path, long nowMs, out string? error)
    {
        error = null;
        var jobs = ImmutableSortedDictionary.Create<string, Job>(StringComparer.Ordinal);
        try
        {
            foreach (var fields in (PathProbe.FileExists(path) ? File.ReadAllLines(path) : []).Select(line => line.Split('\t')))
            {
                if (ApplyLine(jobs.GetValueOrDefault(fields[0]) ?? new Job(fields[0], []), fields[1..], nowMs) is { } job)
                {
                    jobs = jobs.SetItem(job.Name, job);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = e.Message;
        }

        return jobs;
    }

    /// <returns>The reason why the file cannot be written, or null.</returns>
    public static string? Write(string? path, IEnumerable<Job> jobs)
    {
        if (path is null)
        {
            return null;
        }

        var lines = jobs.SelectMany(job => job.Runs
            .Select(run => Invariant($"{job.Name}\t{run.StartedMs}\t{run.EndedMs}\t{run.ExitCode}\n"))
            .Prepend($"{job.Name}\tsource\t{SourceNames[job.Source]}\n")
            .Prepend(Invariant($"{job.Name}\t{job.FirstStartTimeMs}\t{job.MaxIntervalMs}\t{job.ExpectedIntervalMs}\tjob\n")));
        try
        {
            FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(string.Concat(lines)), FileModes.OwnerFile);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    /// <summary>Applies one line to a job. Returns null if the line is malformed or of an unknown type.</summary>
    private static Job? ApplyLine(Job job, string[] fields, long nowMs)
    {
        if (fields is ["source", var name] && SourceNames.FirstOrDefault(s => s.Value == name) is { Value: not null, Key: var source })
        {
            return job with { Source = source };
        }

        // A stored time can be in the future if the clock was set back after it was written.
        return fields.Select(w => long.TryParse(w, CultureInfo.InvariantCulture, out var n) ? n : (long?)null).ToList() switch
        {
            [>= 0 and long firstStartMs, >= 0 and long maxIntervalMs, >= 0 and long expectedIntervalMs, null] =>
                job with
                {
                    FirstStartTimeMs = Math.Min(firstStartMs, nowMs),
                    MaxIntervalMs = maxIntervalMs,
                    ExpectedIntervalMs = expectedIntervalMs,
                },
            [>= 0 and long startedMs, >= 0 and long endedMs, >= int.MinValue and <= int.MaxValue and long exitCode] =>
                job with
                {
                    Runs = job.Runs.Add(new JobRun(startedMs, endedMs, (int)exitCode)),
                    LastStartTimeMs = Math.Min(startedMs, nowMs),
                },
            _ => null,
        };
    }
}
