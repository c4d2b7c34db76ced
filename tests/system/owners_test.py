"""The scheduler knows whose jobs share the workers. tests/sim/sharing measures the shares."""

import unittest

from users import Users


class Owners(Users):
    def facts(self, user, job):
        facts = self.answer(user, "why", str(job))["facts"]
        return facts["owners_beside"], facts["own_jobs_beside"]

    def test_jobs_are_grouped_by_owner_and_priority(self):
        anns = [self.queue("ann", name) for name in ("first", "second", "third")]
        bobs = self.queue("bob", "only")
        self.assertEqual(self.facts("ann", anns[0]), (1, 2))
        self.assertEqual(self.facts("bob", bobs), (1, 0))
        self.ask("bob", "priority", str(bobs), "5")
        self.assertEqual(self.facts("ann", anns[0]), (0, 2))


if __name__ == "__main__":
    unittest.main()
