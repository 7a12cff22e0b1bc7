using static System.FormattableString;

namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>
/// Stores jobs as tab-separated lines that start with the job's name. It is followed by the first start, the longest and the usual pause
/// and the word <c>job</c>; or by the word <c>source</c> and the source; or by the start, end and exit code of a run.
/// </summary>
internal static class JobFile
{
    /// <summary>Part of the file format, so they must not change with the names of the enum's members.</summary>
    private static readonly Dictionary<JobSource, string> SourceNames = new()
    {
        [JobSource.Local] = "Local",
        [JobSource.Api] = "Api",
        [JobSource.Timer] = "Timer",
    };

    public static ImmutableSortedDictionary<string, Job> Read(string? file, long nowMs, Action<string> log)
    {
        var jobs = ImmutableSortedDictionary.Create<string, Job>(StringComparer.Ordinal);
        try
        {
            foreach (var words in (file is not null && File.Exists(file) ? File.ReadAllLines(file) : []).Select(line => line.Split('\t')))
            {
                if (Apply(jobs.GetValueOrDefault(words[0]) ?? new Job(words[0], []), words[1..], nowMs) is { } job)
                {
                    jobs = jobs.SetItem(job.Name, job);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log($"{file}: the past runs of jobs can't be read: {e.Message}");
        }

        return jobs;
    }

    public static void Write(string? file, IEnumerable<Job> jobs, Action<string> log)
    {
        if (file is null)
        {
            return;
        }

        var lines = jobs.SelectMany(job => job.Runs
            .Select(run => Invariant($"{job.Name}\t{run.StartedMs}\t{run.EndedMs}\t{run.ExitCode}\n"))
            .Prepend($"{job.Name}\tsource\t{SourceNames[job.Source]}\n")
            .Prepend(Invariant($"{job.Name}\t{job.SinceMs}\t{job.LongestPauseMs}\t{job.UsualPauseMs}\tjob\n")));
        try
        {
            FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes(string.Concat(lines)), FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log($"{file}: the runs of jobs can't be kept: {e.Message}");
        }
    }

    /// <summary>Null if the line is damaged or of an unknown kind.</summary>
    private static Job? Apply(Job job, string[] words, long nowMs)
    {
        if (words is ["source", var name] && SourceNames.FirstOrDefault(s => s.Value == name) is { Value: not null, Key: var source })
        {
            return job with { Source = source };
        }

        // A time is in the future if the clock was set back after it was stored.
        return words.Select(w => long.TryParse(w, CultureInfo.InvariantCulture, out var n) ? n : (long?)null).ToList() switch
        {
            [>= 0 and long since, >= 0 and long longest, >= 0 and long usual, null] =>
                job with { SinceMs = Math.Min(since, nowMs), LongestPauseMs = longest, UsualPauseMs = usual },
            [>= 0 and long started, >= 0 and long ended, >= int.MinValue and <= int.MaxValue and long code] =>
                job with { Runs = job.Runs.Add(new JobRun(started, ended, (int)code)), LastStartMs = Math.Min(started, nowMs) },
            _ => null,
        };
    }
}
