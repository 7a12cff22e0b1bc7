using ClusterMonitor.Client;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Tui.Commands;

if (!SupportedPlatforms.Check(Console.Error))
{
    return ExitCodes.Failure;
}

// Run socket completions inline to avoid a thread switch per read. The runtime only exposes this setting as an environment variable.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
SystemTrustStore.Disable();
var context = ProgramContext.FromCurrentProcess(CliProgram.Name, TimeProvider.System, new Random());
if (OperatingSystem.IsWindows())
{
    context = WindowsEnvironment.Apply(context);
}
else
{
    context = PosixTimeZone.Apply(context);
}

return await ClientCommands.Build(context).RunAsync(args).ConfigureAwait(false);
