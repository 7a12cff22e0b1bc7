using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests;

internal static class TestProblems
{
    public static SeedProblemRegistry Create() => Create(TimeProvider.System);

    public static SeedProblemRegistry Create(TimeProvider time) => new(time, NullLogger.Instance);

    /// <summary>Waits until the warning meets a condition, and returns it.</summary>
    public static string AwaitWarning(this SeedProblemRegistry problems, Func<string, bool> condition)
    {
        var warning = "";
        var isMet = SpinWait.SpinUntil(() => condition(warning = problems.GetWarning()), TimeSpan.FromSeconds(90));
        Assert.True(isMet, $"unexpected warning: \"{warning}\"");
        return warning;
    }

    public static (int Count, string Text) Summarize(this SeedProblemRegistry problems, SeedProblemKind kind)
    {
        var matches = problems.GetAll().Where(problem => problem.Kind == kind).ToList();
        return (matches.Sum(problem => problem.Count), SeedProblem.Summarize(matches.Select(problem => problem.Text)));
    }
}
