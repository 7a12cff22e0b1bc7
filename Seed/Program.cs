using ClusterMonitor.Seed;

return await SeedCommand.Build(ProgramContext.FromCurrentProcess("Seed", TimeProvider.System, new Random())).RunAsync(args);
