using ClusterMonitor.Client;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Host.Startup;

if (!SupportedPlatforms.Check(Console.Error))
{
    return ExitCodes.Failure;
}

var context = ProgramContext.FromCurrentProcess("Seed", TimeProvider.System, new Random());
return await (OperatingSystem.IsWindows()
    ? WindowsSeedProgram.RunAsync(context, args, RunAsync)
    : RunAsync(PosixTimeZone.Apply(context), args));

static Task<int> RunAsync(ProgramContext context, string[] args)
{
    // The dashboard's child process runs the same executable, which can be named clustermonitor.
    if (UnifiedCli.IsRequested(ref args, Environment.ProcessPath) && !EmbeddedDashboard.IsRequested(context))
    {
        var runner = UnifiedCommand.Build(context);
        return runner.RunAsync(JobCommand.NormalizeArguments(runner.Root.Context, args));
    }

    return SeedCommand.Build(context).RunAsync(args);
}
