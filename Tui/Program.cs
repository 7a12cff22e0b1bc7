using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Tui.Commands;
using ClusterMonitor.Tui.Commands.Unified;

// Run socket completions inline to avoid a thread switch per read. The runtime only exposes this setting as an environment variable.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
SystemTrustStore.Disable();
var context = ProgramContext.FromCurrentProcess("Tui", TimeProvider.System, new Random());
var runner = UnifiedCli.IsRequested(ref args, Environment.ProcessPath) ? ClientCommands.Build(context) : TuiCommand.Build(context);
return await runner.RunAsync(args).ConfigureAwait(false);
