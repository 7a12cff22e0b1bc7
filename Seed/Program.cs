using ClusterMonitor.Seed.Cli;

var context = ProgramContext.FromCurrentProcess("Seed", TimeProvider.System, new Random());
var runner = UnifiedCli.IsRequested(ref args, Environment.ProcessPath) ? UnifiedCommand.Build(context) : SeedCommand.Build(context);
return await runner.RunAsync(args);
