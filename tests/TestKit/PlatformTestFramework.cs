using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ClusterMonitor.TestKit;

/// <summary>
/// Skips the tests that need Linux on other operating systems. These are the tests with <see cref="LinuxOnlyAttribute"/>, and the extended
/// suite. Unlike a property of a fact, this also works for a whole class and for inherited tests.
/// </summary>
public sealed class PlatformTestFramework(IMessageSink messageSink) : XunitTestFramework(messageSink)
{
    private static readonly Type[] LinuxMarkers = [typeof(LinuxOnlyAttribute), typeof(SlowAttribute), typeof(FactRequiresAttribute)];

    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink);

    private static bool NeedsLinux(ICustomAttributeProvider target) =>
        Array.Exists(LinuxMarkers, marker => target.IsDefined(marker, inherit: true));

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink messageSink)
        : XunitTestFrameworkDiscoverer(assembly, sources, messageSink)
    {
        protected override bool FindTestsForMethod(
            ITestMethod testMethod, bool includeSourceInformation, IMessageBus messageBus, ITestFrameworkDiscoveryOptions discoveryOptions)
        {
            if (OperatingSystem.IsLinux() || !IsLinuxTest(testMethod))
            {
                return base.FindTestsForMethod(testMethod, includeSourceInformation, messageBus, discoveryOptions);
            }

            var skipped = new XunitSkippedDataRowTestCase(
                DiagnosticMessageSink, TestMethodDisplay.ClassAndMethod, TestMethodDisplayOptions.None, testMethod, "needs Linux");
            return ReportDiscoveredTestCase(skipped, includeSourceInformation, messageBus);
        }

        private static bool IsLinuxTest(ITestMethod test)
        {
            var type = test.TestClass.Class.ToRuntimeType();
            return test.Method.GetCustomAttributes(typeof(FactAttribute)).Any()
                && (NeedsLinux(test.Method.ToRuntimeMethod()) || NeedsLinux(type) || NeedsLinux(type.Assembly));
        }
    }
}
