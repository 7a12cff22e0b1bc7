using System.Diagnostics;

namespace ClusterMonitor.Simulation.Tests;

public sealed class RuleReplayerTests
{
    [Fact]
    public void Trace_is_determined_by_the_random_seed()
    {
        var traces = new[] { 7, 7, 8 }.Select(GetTrace).ToArray();
        Assert.Equal(traces[0], traces[1]);
        Assert.NotEqual(traces[0], traces[2]);
    }

    /// <summary>String hash codes are randomized per process, which can change the enumeration order of some collections.</summary>
    [Fact]
    public async Task Trace_is_identical_in_a_separate_process()
    {
        var startInfo = new ProcessStartInfo("dotnet", [typeof(SimulationRun).Assembly.Location, "--seed", "7", "--trace"])
        {
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(startInfo)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        Assert.StartsWith(GetTrace(7), output, StringComparison.Ordinal);
    }

    private static string GetTrace(int randomSeed)
    {
        var run = new SimulationRun(new SimulationOptions(randomSeed));
        run.Execute();
        return string.Join(Environment.NewLine, run.Fleet.Trace.Entries);
    }
}
