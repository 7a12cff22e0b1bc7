using ClusterMonitor.Client;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Tui.Commands;
using ClusterMonitor.Tui.Commands.Unified;

if (!SupportedPlatforms.Check(Console.Error))
{
    return ExitCodes.Failure;
}

// Run socket completions inline to avoid a thread switch per read. The runtime only exposes this setting as an environment variable.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
SystemTrustStore.Disable();
var context = ProgramContext.FromCurrentProcess("Tui", TimeProvider.System, new Random());
if (OperatingSystem.IsWindows())
{
    context = WindowsEnvironment.Apply(context);
}
else
{
    context = PosixTimeZone.Apply(context);
}

var runner = UnifiedCli.IsRequested(ref args, Environment.ProcessPath) ? ClientCommands.Build(context) : TuiCommand.Build(context);
return await runner.RunAsync(args).ConfigureAwait(false);
