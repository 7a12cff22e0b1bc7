using System.CommandLine;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Logging;
using ClusterMonitor.Load;

// Usage: Load --seed HOST:PORT --data DIR --nodes N [--metrics 120] [--seconds S]
var context = ProgramContext.FromCurrentProcess("Load", TimeProvider.System, new Random());
var runner = new ProgramRunner(context, "Many agents in one process, for measurements: real protocol, lifelike data");
runner.Root.AddListOption("--seed", "monitor.agent.seeds", "HOST:PORT", "Seed to report to", OptionValidators.ValidateAddress);
var command = runner.Root.Command;
var nodes = command.Add("--nodes", "N", "How many agents", 10);
var metrics = command.Add("--metrics", "N", "Columns of each, as near as whole cores allow", 120);
var seconds = command.Add("--seconds", "S", "How long; 0 = until a signal", 0);
var randomSeed = command.Add("--dice", "N", "Other numbers give other nodes", 1);
var prefix = command.Add("--prefix", "TEXT", "Names begin with this", "load");
var probe = new Option<bool>("--probe")
{
    Description = "The first agent is called 'probe' and its load average tells the second: 100 + Unix second mod 900",
};
command.Add(probe);
var flood = command.Add("--flood", "N", "The first agent sends its live sample N times a second; 0 = as the others", 0);
var samples = new Option<string?>("--samples")
{
    HelpName = "FILE",
    Description = "Writes down each sample taken and each ack; load averages are those of the probe plus a hundredth per node",
};
command.Add(samples);
var backlog = command.Add("--backlog", "S", "Seconds of samples that each has not sent yet at its start", 0);
QueryBenchmarkCommand.Add(runner);
WatchBenchmarkCommand.Add(runner);
runner.Root.SetHandler(async run =>
{
    var seeds = run.Settings.GetEndpoints("monitor.agent.seeds", 4053);
    if (seeds.Count == 0)
    {
        throw new UsageError("no seed to report to: give --seed HOST:PORT");
    }

    var duration = run.Arguments.GetValue(seconds);
    var loadOptions = new LoadOptions(
        seeds,
        new DataFolder(run.Settings.GetString("monitor.data")),
        run.Settings,
        run.Arguments.GetValue(nodes),
        run.Arguments.GetValue(metrics),
        duration == 0 ? null : TimeSpan.FromSeconds(duration),
        run.Arguments.GetValue(prefix)!,
        run.Arguments.GetValue(randomSeed),
        run.Arguments.GetValue(probe),
        run.Arguments.GetValue(flood))
    {
        SampleFile = run.Arguments.GetValue(samples),
        BacklogSeconds = run.Arguments.GetValue(backlog),
    };
    using var stop = new CancellationTokenSource();
    using var signals = new ProgramSignals(_ => stop.Cancel());
    using var log = ProgramLog.ToStandardError(run.Context, run.Settings);
    await run.Context.Out.WriteLineAsync(await new LoadGenerator(loadOptions, run.Context.Time, log).RunAsync(stop.Token));
    return ExitCodes.Success;
});
return await runner.RunAsync(args);
