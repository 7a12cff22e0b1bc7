using ClusterMonitor.Seed.Cli;

return await SeedCommand.Build(ProgramContext.FromCurrentProcess("Seed", TimeProvider.System, new Random())).RunAsync(args);
